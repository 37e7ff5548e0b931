import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../lib/env/index.ts";
import type { TrafficCounts, TrafficMark } from "../../protocol/api/index.ts";
import { addCounts, noCounts } from "../../protocol/traffic/index.ts";
import type { Ejected } from "../proxy/ejected-servers.ts";
import { type Candidate, Ejector } from "./ejector.ts";
import type { Prober } from "./probes/prober.ts";
import type { CurrentRoute } from "./probes/target.ts";
import { type FailedRequest, RouteHealth } from "./route-health.ts";
import { instanceSuffix, isHttp, type MeteredRow, RouteMeter, type ServedRoute } from "./route-meter.ts";
import type { Symptom } from "./symptom.ts";
import type { PeriodCounts } from "./tally.ts";

/** Besides the regular readings of HAProxy's counters, suspicious log lines trigger early ones, at most this often. */
const earlyReadingMs = 100;
/**
 * To trigger a reading, the number of open requests must exceed its usual peak by `peakMargin` in two samples that are
 * `peakMsMin` to `peakMsMax` apart. A single sample could be a short burst.
 */
const peakMargin = 4;
const [peakMsMin, peakMsMax] = [80, 1_000];
/** Each regular reading moves the usual peak this fraction of the way towards the current number of open requests. */
const peakDecay = 0.15;

/** The part of a line in HAProxy's log that can trigger a reading or a probe. */
export interface RequestSample extends FailedRequest {
	readonly backend: string;
	readonly backendOpen: number;
}

export type RouteEvent = Omit<TrafficMark, "TimeMs">;

interface Dependencies {
	readonly clock: Clock;
	readonly prober: Pick<Prober, "probe">;
	readonly currentRoute: CurrentRoute;
	readonly onEvent: (event: RouteEvent) => void;
	readonly onEjections: () => void;
	/** Called when the route's problem has begun, changed or ended. */
	readonly onProblem: () => void;
}

/** Follows the traffic of one route, applies its ejections, and decides when its counters need an early reading. */
export class RouteWatch {
	readonly meter = new RouteMeter();
	readonly health: RouteHealth;
	/** The ejected instances. This remains the same object until they change. */
	ejected: Ejected | undefined;
	/** The time of the next early reading; infinity while the regular ones suffice. */
	dueMs = Infinity;
	readonly #dependencies: Dependencies;
	#served: ServedRoute;
	#ejector: Ejector | undefined;
	#lastReadAtMs = -Infinity;
	#usualPeak = 0;
	#abovePeakSinceMs = -Infinity;

	constructor(served: ServedRoute, dependencies: Dependencies) {
		this.#served = served;
		this.#dependencies = dependencies;
		this.meter.follow(served.route);

		this.health = new RouteHealth(served, this.meter, { ...dependencies, onResult: () => this.#handleProbeResult() });
	}

	get served(): ServedRoute {
		return this.#served;
	}

	follow(served: ServedRoute): void {
		if (served.route === this.#served.route && served.backend === this.#served.backend) return;
		this.#served = served;

		const added = this.meter.follow(served.route);
		for (const { name } of added) this.#dependencies.onEvent({ Kind: "deployment", Instance: name, Text: "was added" });

		this.health.follow(served);
	}

	stop(): void {
		this.health.stop();
	}

	requestFailed(request: FailedRequest, symptom: Symptom, nowMs: number): void {
		if (!isHttp(this.#served.route)) return;

		if (symptom === "abandoned" || symptom === "cancelled" || symptom === "left-during-hold") {
			const instance = this.meter.instances.get(instanceSuffix(request.server, this.#served.backend.servers));
			instance?.tally.addDeparture(symptom === "abandoned" ? request.durationMs : 0);
		}
		if (symptom === "cancelled") return;
		if (symptom === "left-during-hold") {
			this.meter.addGiveUp(undefined, { wasConnected: request.termination !== "CC" });
			return;
		}

		this.health.requestFailed(request, symptom, nowMs);
		if (this.#mayEject) this.dueMs = Math.min(this.dueMs, Math.max(nowMs, this.#lastReadAtMs + earlyReadingMs));
	}

	/**
	 * Records a sample of the number of open requests. A hanging instance logs nothing, so a rising number is the first
	 * sign of a hang.
	 */
	sampleOpenRequests(open: number, nowMs: number): void {
		if (open < this.#usualPeak + peakMargin || !this.#mayEject) return;

		if (nowMs - this.#abovePeakSinceMs > peakMsMax) this.#abovePeakSinceMs = nowMs;
		if (nowMs - this.#abovePeakSinceMs < peakMsMin) return;

		this.#usualPeak = open;
		this.dueMs = Math.min(this.dueMs, Math.max(nowMs, this.#lastReadAtMs + earlyReadingMs));
	}

	addReading(rows: readonly MeteredRow[], nowMs: number): void {
		this.meter.addReading(rows, this.#served);
		this.#lastReadAtMs = nowMs;

		this.dueMs = Infinity;
		this.#updateEjections(nowMs);
	}

	/**
	 * Called after each regular reading. Returns the counts since the previous one, in total and by instance name.
	 * `seconds` is infinite for the first period, whose start is unknown.
	 */
	endPeriod(seconds: number, nowMs: number): { total: PeriodCounts; instances: ReadonlyMap<string, PeriodCounts> } {
		const kind = { isHttp: isHttp(this.#served.route) };
		const total = this.meter.total.endPeriod(seconds, kind);
		const byId = new Map<string, TrafficCounts>();
		const instances = new Map<string, PeriodCounts>();
		for (const { id, name, tally } of this.meter.instances.values()) {
			const counts = tally.endPeriod(seconds, kind);
			byId.set(id, counts);

			const sameName = instances.get(name);
			const GaveUp = (sameName?.GaveUp ?? 0) + (counts.GaveUp ?? 0);
			instances.set(name, { ...addCounts(sameName ?? noCounts, counts), GaveUp });
		}

		this.#usualPeak = Math.max(total.Open, this.#usualPeak + peakDecay * (total.Open - this.#usualPeak));
		if (kind.isHttp && Number.isFinite(seconds)) {
			this.health.endPeriod({ startMs: nowMs - 1_000 * seconds, total, byId }, nowMs);
			this.#updateProblem();
		}
		return { total, instances };
	}

	#handleProbeResult(): void {
		this.#updateEjections(this.#dependencies.clock.monotonicMs());
		this.#updateProblem();
	}

	#updateProblem(): void {
		const { problem } = this.health;
		this.health.decide(this.ejected);
		if (this.health.problem !== problem) this.#dependencies.onProblem();
	}

	#updateEjections(nowMs: number): void {
		this.#ejector = this.#mayEject ? (this.#ejector ?? new Ejector()) : undefined;
		const evidenceById = this.#ejector?.update(this.#candidates(), nowMs);

		this.dueMs = Math.min(this.dueMs, this.#ejector?.nextReadingMs(nowMs) ?? Infinity);
		this.#setEjected(evidenceById);
	}

	get #mayEject(): boolean {
		const { route } = this.#served;
		return route.claims.length > 1 && isHttp(route) && route.options.eject !== false;
	}

	#candidates(): readonly Candidate[] {
		const { route } = this.#served;
		const { clients, probes } = this.health;

		return [...this.meter.usable(this.#served)].map(([suffix, { id, tally, inRotation }]) => ({
			id,
			total: tally.total,
			inRotation,
			isSticky: route.options.sticky === true,
			failedClients: (sinceMs) => clients.count(sinceMs, (failure) => failure.suffix === suffix),
			probes: probes.get(id),
		}));
	}

	/** Stores the current ejections, and reports the changes. `byId` has the reason for each ejected instance. */
	#setEjected(byId: ReadonlyMap<string, string> | undefined): void {
		if (this.ejected === undefined && !byId?.size) return;
		const { onEvent, onEjections } = this.#dependencies;

		const ejected = new Map<string, string>();
		for (const [suffix, { id, name }] of this.meter.instances) {
			const [before, now] = [this.ejected?.get(suffix), byId?.get(id)];
			if (now !== undefined) ejected.set(suffix, now);
			// Probe a newly ejected instance. If it hangs, it has caused no failure that would trigger a probe, and only a
			// failed probe keeps it from being readmitted too early.
			if (now !== undefined && before === undefined) this.health.probes.suspect(id, "new symptom");

			// A trial ejection has an empty reason, and is not reported as an event.
			if (before && !now) onEvent({ Kind: "readmission", Instance: name, Text: "was readmitted" });
			if (now && !before) onEvent({ Kind: "ejection", Instance: name, Text: `was ejected because it ${now}` });
		}
		if (isDeepStrictEqual(ejected, this.ejected)) return;

		this.ejected = ejected.size === 0 ? undefined : ejected;
		onEjections();
	}
}
