import { isDeepStrictEqual } from "node:util";
import type { TrafficCounts, TrafficMark } from "../../../lib/api/index.ts";
import { BoundedMap } from "../../../lib/bounded-map.ts";
import { addCounts, noCounts } from "../../../lib/traffic/index.ts";
import { takesRequests } from "../../haproxy/index.ts";
import { type Ejected, isEjected, suffixOf } from "../proxy/ejected-servers.ts";
import { type Candidate, Ejector } from "./ejector.ts";
import { RouteFailure } from "./route-failure.ts";
import { isHttp, type MeteredRow, RouteMeter, type ServedRoute } from "./route-meter.ts";

/** Log lines lead to a reading at most this often. */
const earlyReadingMs = 100;
/** Open requests must exceed their usual peak by this many, in two samples that are this far apart. */
const peakMargin = 4;
const [peakMsMin, peakMsMax] = [80, 1_000];
/** Each regular reading moves the usual peak this far towards the present number. */
const peakDecay = 0.15;
const failedClientsMax = 64;

/** The part of a line in HAProxy's log that can trigger a reading. */
export interface RequestSample {
	readonly client: string;
	readonly path: string;
	readonly backend: string;
	readonly server: string;
	readonly backendOpen: number;
}

export type RouteEvent = Omit<TrafficMark, "TimeMs">;

/** Follows the traffic of one route, and decides when its counters need an early reading. */
export class RouteWatch {
	readonly meter = new RouteMeter();
	readonly failure = new RouteFailure();
	/** Stays the same object until it changes. */
	ejected: Ejected | undefined;
	/** The time of the next early reading; infinity while the regular ones suffice. */
	dueMs = Infinity;
	readonly #onEvent: (event: RouteEvent) => void;
	#served: ServedRoute;
	#ejector: Ejector | undefined;
	#readMs = -Infinity;
	#usualPeak = 0;
	#abovePeakSinceMs = -Infinity;
	/** With sticky sessions, the time of the last failure by instance and client. */
	#failedClients: BoundedMap<string, { readonly suffix: string; readonly atMs: number }> | undefined;

	constructor(served: ServedRoute, onEvent: (event: RouteEvent) => void) {
		this.#served = served;
		this.#onEvent = onEvent;
		this.meter.follow(served.route);
	}

	get served(): ServedRoute {
		return this.#served;
	}

	follow(served: ServedRoute): void {
		this.#served = served;
		const added = this.meter.follow(served.route);

		for (const { name } of added) this.#onEvent({ Kind: "deployment", Instance: name, Text: "was added" });
		if (added.length > 0 && added.length === this.meter.instances.size) this.failure.reset();
	}

	requestFailed({ client, path, server }: RequestSample, nowMs: number): void {
		const { address, options } = this.#served.route;
		this.failure.requestFailed(client, path.length <= address.path.length + 1, nowMs);
		if (!this.#mayEject) return;

		this.dueMs = Math.min(this.dueMs, Math.max(nowMs, this.#readMs + earlyReadingMs));
		if (!options.sticky) return;

		this.#failedClients ??= new BoundedMap({ entriesMax: failedClientsMax });
		this.#failedClients.set(`${server} ${client}`, { suffix: suffixOf(server), atMs: nowMs });
	}

	/** Takes a sample of the number of open requests. A hanging instance logs nothing, so this is the first sign of it. */
	openRequestsSeen(open: number, nowMs: number): void {
		if (open < this.#usualPeak + peakMargin || !this.#mayEject) return;

		if (nowMs - this.#abovePeakSinceMs > peakMsMax) this.#abovePeakSinceMs = nowMs;
		if (nowMs - this.#abovePeakSinceMs < peakMsMin) return;

		this.#usualPeak = open;
		this.dueMs = Math.min(this.dueMs, Math.max(nowMs, this.#readMs + earlyReadingMs));
	}

	take(rows: readonly MeteredRow[], nowMs: number): void {
		this.meter.take(rows, this.#served);
		this.#readMs = nowMs;

		this.#ejector = this.#mayEject ? (this.#ejector ?? new Ejector()) : undefined;
		this.#setEjected(this.#ejector?.update(this.#candidates(), nowMs));
		this.dueMs = this.#ejector?.nextReadingMs(nowMs) ?? Infinity;
	}

	/** Called after each regular reading. Returns the counts since the previous one. */
	endPeriod(seconds: number, nowMs: number): { total: TrafficCounts; instances: ReadonlyMap<string, TrafficCounts> } {
		const total = this.meter.total.endPeriod(seconds);
		const instances = new Map<string, TrafficCounts>();
		for (const { name, tally } of this.meter.instances.values())
			instances.set(name, addCounts(instances.get(name) ?? noCounts, tally.endPeriod(seconds)));

		this.#usualPeak = Math.max(total.Open, this.#usualPeak + peakDecay * (total.Open - this.#usualPeak));
		if (isHttp(this.#served.route) && Number.isFinite(seconds))
			this.failure.update([...instances.values()].reduce(addCounts, noCounts), 1_000 * seconds, nowMs);
		return { total, instances };
	}

	get #mayEject(): boolean {
		const { route } = this.#served;
		return route.claims.length > 1 && isHttp(route) && route.options.eject !== false;
	}

	#candidates(): readonly Candidate[] {
		const { route, backend } = this.#served;

		return backend.servers.flatMap((server) => {
			const suffix = suffixOf(server.name);
			const instance = this.meter.instances.get(suffix);
			if (instance === undefined || !(takesRequests(server) || isEjected(server, backend.ejected))) return [];

			const failedClients = (sinceMs: number) =>
				[...(this.#failedClients?.values() ?? [])].filter((each) => each.suffix === suffix && each.atMs >= sinceMs)
					.length;
			const { id, tally, inRotation } = instance;
			return { id, total: tally.total, inRotation, failedClients: route.options.sticky && failedClients };
		});
	}

	#setEjected(byId: ReadonlyMap<string, string> | undefined): void {
		if (this.ejected === undefined && !byId?.size) return;

		const ejected = new Map<string, string>();
		for (const [suffix, { id, name }] of this.meter.instances) {
			const [before, now] = [this.ejected?.get(suffix), byId?.get(id)];
			if (now !== undefined) ejected.set(suffix, now);

			if (now === before) continue;
			if (now === undefined) this.#onEvent({ Kind: "readmission", Instance: name, Text: "was readmitted" });
			else this.#onEvent({ Kind: "ejection", Instance: name, Text: `was ejected because it ${now}` });
		}
		if (!isDeepStrictEqual(ejected, this.ejected)) this.ejected = ejected.size === 0 ? undefined : ejected;
	}
}
