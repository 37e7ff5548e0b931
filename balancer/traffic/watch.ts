import { isDeepStrictEqual } from "node:util";
import { InOrder } from "../../lib/async/in-order.ts";
import { groupBy } from "../../lib/collections/group-by.ts";
import { type Activity, type Clock, pause, untilNextTickMs } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { RouteTraffic } from "../../protocol/api/index.ts";
import { backendNumber } from "../../protocol/routes/backend-number.ts";
import { routeAddressText } from "../../protocol/routes/index.ts";
import {
	backendCountersCommand,
	type Counters,
	countersCommand,
	frontendCountersCommand,
	type Reading,
	takeReading,
} from "../../template/haproxy/index.ts";
import type { RouteDriver } from "../proxy/driver.ts";
import { type Ejected, serverNameSuffix } from "../proxy/ejected-servers.ts";
import type { Snapshot } from "../proxy/snapshot.ts";
import { hasExpired } from "../routes/table.ts";
import type { Route } from "../routes/types.ts";
import { History } from "./history.ts";
import { Prober } from "./probes/prober.ts";
import { RequestedProbes } from "./probes/requested-probes.ts";
import type { SendProbe } from "./probes/send.ts";
import { closedConnections } from "./quiet.ts";
import type { RouteProblem } from "./route-failure.ts";
import { ProcessMeters } from "./route-meter.ts";
import { type RequestSample, type RouteEvent, RouteWatch } from "./route-watch.ts";
import type { Symptom } from "./symptom.ts";
import { noTraffic } from "./tally.ts";

/** The pause after each early reading, which limits the CPU time spent on a flood of failures. */
const earlyPauseMs = 20;

/**
 * Returns the interval between regular readings, which fetch all of HAProxy's counters. It grows with the number of
 * backends, because HAProxy sends more than a kilobyte for each.
 */
export function regularReadingMs(snapshot: Snapshot | undefined): number {
	return Math.max(3_000, 3 * (snapshot?.backends.size ?? 0));
}

type QueryCounters = (command: string) => Promise<Reading>;

interface Dependencies {
	readonly snapshot: () => Snapshot | undefined;
	/** Undefined for nginx, which has no counters. */
	readonly driver: Pick<RouteDriver, "ask" | "status" | "loadedBackend"> | undefined;
	readonly sendProbe: SendProbe;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly log: Logger;
	readonly onEjections: () => void;
}

/** Reads all of HAProxy's counters regularly, and those of individual routes when their log lines suggest trouble. */
export class TrafficWatch {
	readonly history = new History();
	/** Increases when a route's problem changes, and when a regular reading changes the reported numbers. */
	version = 0;
	readonly requestedProbes: RequestedProbes;
	readonly #dependencies: Dependencies;
	readonly #prober: Prober;
	readonly #readings = new InOrder();
	/** The routes that have had traffic, by key. */
	readonly #routes = new Map<string, RouteWatch>();
	readonly #meters = new ProcessMeters();
	/** The servers to which HAProxy has failed to connect. */
	#unconnectable = new Set<string>();
	/** The last regular reading, and the number of client connections that HAProxy had accepted before it. */
	#lastReading: (Reading & { readonly connections: number | undefined }) | undefined;
	#periodStartMs = -Infinity;
	/** The main loop's current pause. Aborting `ended` cuts it short, when a reading is due earlier. */
	#sleep = { untilMs: -Infinity, ended: new AbortController() };

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.#prober = new Prober(dependencies.clock, dependencies.sendProbe);
		this.requestedProbes = new RequestedProbes(this.#prober, this.#currentRoute);
	}

	readonly #currentRoute = (key: string) => this.#dependencies.snapshot()?.table.routes.get(key);

	async run(signal: AbortSignal): Promise<void> {
		const { clock, activity, snapshot, onEjections } = this.#dependencies;
		signal.addEventListener("abort", () => this.#sleep.ended.abort());

		try {
			while (!signal.aborted) {
				const intervalMs = regularReadingMs(snapshot());
				// An idle balancer aligns this timer with its other ones, so that it wakes up less often. That shortens one
				// period, so it is only done while no client is connected.
				const isQuiet = activity.isIdle && this.#lastReading?.connections !== undefined;
				const nextReadingMs = clock.monotonicMs() + (isQuiet ? untilNextTickMs(intervalMs, clock) : intervalMs);
				await this.#readEarlyUntil(nextReadingMs, signal);
				if (signal.aborted) break;

				const hasRead = await this.#read((query) => this.#allCounters(query));
				if (hasRead) this.#endPeriod();
			}
		} catch (error) {
			// Drop all ejections, because nothing would readmit the instances after this loop has failed.
			for (const key of this.#routes.keys()) this.#forget(key);
			onEjections();
			throw error;
		} finally {
			for (const watch of this.#routes.values()) watch.stop();
			this.#prober.cancelAll();
		}
	}

	/**
	 * Waits until `endMs`. In the meantime, it reads the counters of each route for which an early reading becomes due.
	 */
	async #readEarlyUntil(endMs: number, signal: AbortSignal): Promise<void> {
		const { clock } = this.#dependencies;

		while (!signal.aborted && clock.monotonicMs() < endMs) {
			let next: RouteWatch | undefined;
			for (const watch of this.#routes.values()) if (watch.dueMs < (next?.dueMs ?? endMs)) next = watch;

			if (next !== undefined && next.dueMs <= clock.monotonicMs()) {
				next.dueMs = Infinity;
				await this.read(next.served.route);
				await pause(earlyPauseMs, clock, signal);
			} else {
				this.#sleep = { untilMs: next?.dueMs ?? endMs, ended: new AbortController() };
				await pause(Math.max(1, Math.ceil(this.#sleep.untilMs - clock.monotonicMs())), clock, this.#sleep.ended.signal);
			}
		}
	}

	/** Handles a line of HAProxy's log, and schedules an early reading of the counters if the request looks bad. */
	requestLogged(line: RequestSample, symptom: Symptom | undefined): void {
		const isIrrelevant = line.server === "" && symptom === undefined;
		const watch = isIrrelevant ? undefined : this.#watchForBackend(line.backend);
		if (watch === undefined) return;

		// The user has asked for a deployment's hold, so it says nothing about the version that follows.
		if (symptom === "hold-expired" && this.#dependencies.snapshot()?.held.has(watch.served.route.number)) return;

		const nowMs = this.#dependencies.clock.monotonicMs();
		if (symptom !== undefined) watch.requestFailed(line, symptom, nowMs);
		else watch.sampleOpenRequests(line.backendOpen, nowMs);
		if (watch.dueMs < this.#sleep.untilMs) this.#sleep.ended.abort();
	}

	/** Returns whether the running HAProxy has the route's current rules. */
	isLoaded({ route, backend }: RouteWatch["served"]): boolean {
		return this.#dependencies.driver?.loadedBackend(route.number) === backend.name;
	}

	/** Reads the counters of a route immediately. Returns undefined if they are unavailable. */
	async read({ number }: Route): Promise<RouteWatch | undefined> {
		const backend = this.#dependencies.driver?.loadedBackend(number);
		if (backend === undefined) return undefined;

		const watch = this.#watchForBackend(backend);
		return (await this.#read((query) => query(backendCountersCommand(backend)))) ? watch : undefined;
	}

	/**
	 * Reads the counters of all watched backends. An idle balancer checks the few frontends first, and only reads the
	 * backends if a client has connected.
	 */
	async #allCounters(query: QueryCounters): Promise<Reading> {
		const last = this.#lastReading;
		const frontends = this.#dependencies.activity.isIdle ? await query(frontendCountersCommand) : undefined;
		const connections = frontends && closedConnections(frontends.counters);
		if (connections !== undefined && connections === last?.connections && frontends?.pid === last.pid) return last;

		const { pid, counters: all } = await query(countersCommand);
		const mayCreate = false;
		const watched = all.filter(
			({ backend, requests }) => requests > 0 || this.#watchForBackend(backend, mayCreate) !== undefined,
		);
		const names = new Set(watched.map(({ backend }) => backend));
		this.#lastReading = {
			pid,
			counters: all.filter(({ backend }) => names.has(backend)),
			connections: pid === frontends?.pid ? connections : undefined,
		};
		return this.#lastReading;
	}

	/** Performs one reading, and returns whether HAProxy replied with counters. */
	#read(fetchCounters: (query: QueryCounters) => Promise<Reading>): Promise<boolean> {
		const { driver, log } = this.#dependencies;

		return this.#readings.run(async () => {
			if (driver?.status().process === undefined) return false;

			try {
				const { pid, counters } = await fetchCounters((command) => takeReading((line) => driver.ask(line), command));
				for (const [backend, rows] of groupBy(counters, (row) => row.backend))
					this.#processCounters(pid, backend, rows);
				return true;
			} catch (error) {
				if (!(error instanceof DiscoError)) throw error;
				// The driver already logs a warning if HAProxy does not reply.
				log.debug(`routes: ${error.message}`);
				return false;
			}
		});
	}

	#processCounters(pid: number, backend: string, counters: readonly Counters[]): void {
		const { clock, activity } = this.#dependencies;
		const isUsed = counters.some(({ requests }) => requests > 0);
		const watch = this.#watchForBackend(backend, isUsed);
		if (!isUsed && watch === undefined) return;

		const rows = this.#meters.of(pid, backend).addReading(counters);
		if (watch === undefined) return;

		for (const row of rows) if (row.increase.failedConnections > 0) this.#unconnectable.add(row.counters.server ?? "");
		if (this.#unconnectable.size > 0) activity.notify();

		watch.addReading(rows, clock.monotonicMs());
		if (watch.dueMs < this.#sleep.untilMs) this.#sleep.ended.abort();
	}

	/**
	 * Returns the watch of the route that uses this backend, updated to the current snapshot. If there is none yet, it
	 * creates one unless `mayCreate` is false.
	 */
	#watchForBackend(backendName: string, mayCreate = true): RouteWatch | undefined {
		const { route, backend } = this.#dependencies.snapshot()?.backends.get(backendNumber(backendName) ?? 0) ?? {};
		if (route === undefined || backend === undefined) return undefined;

		const known = this.#routes.get(route.key);
		known?.follow({ route, backend });
		if (known !== undefined || !mayCreate) return known;

		const watch: RouteWatch = new RouteWatch(
			{ route, backend },
			{
				clock: this.#dependencies.clock,
				prober: this.#prober,
				currentRoute: this.#currentRoute,
				onEvent: (event) => this.#recordEvent(watch.served.route, event),
				onEjections: () => {
					this.#dependencies.onEjections();
					if (watch.dueMs < this.#sleep.untilMs) this.#sleep.ended.abort();
				},
				onProblem: () => {
					this.version++;
					this.#dependencies.activity.notify();
				},
			},
		);

		this.#routes.set(route.key, watch);
		return watch;
	}

	#forget(key: string): void {
		this.#routes.get(key)?.stop();
		this.#routes.delete(key);
	}

	#recordEvent({ key, address }: Route, event: RouteEvent): void {
		const { clock, activity, log } = this.#dependencies;
		this.history.mark(key, { ...event, TimeMs: Math.round(clock.nowMs()) });
		activity.notify();
		if (event.Kind !== "deployment") log.info(`route ${routeAddressText(address)}: ${event.Instance} ${event.Text}`);
	}

	#endPeriod(): void {
		const { clock, activity, snapshot } = this.#dependencies;
		const [nowMs, endMs] = [clock.monotonicMs(), Math.round(clock.nowMs())];
		// The length of the first period is infinite, meaning unknown, because HAProxy may have been counting since before
		// this process started.
		const lengthMs = nowMs - this.#periodStartMs;
		this.#periodStartMs = nowMs;
		this.history.advance(endMs);

		const before = this.#reports();
		for (const [key, watch] of this.#routes) {
			const { total, instances } = watch.endPeriod(lengthMs / 1_000, nowMs);
			if (Number.isFinite(lengthMs)) this.history.add(key, { startMs: endMs - lengthMs, endMs }, total, instances);
			if (snapshot()?.table.routes.has(key) !== false) continue;

			this.#forget(key);
			// A route that has expired may come back, and its charts then show the outage.
			if (!hasExpired(watch.served.route, nowMs)) this.history.forget(key);
		}

		if (isDeepStrictEqual(before, this.#reports())) return;
		this.version++;
		activity.statusChanged();
	}

	/** Returns the current reports of all routes and instances. */
	#reports(): readonly unknown[] {
		return [...this.#routes.values()].flatMap(({ meter }) => [
			meter.total.report,
			...[...meter.instances.values()].map(({ tally }) => tally.report),
		]);
	}

	/**
	 * Returns the traffic of the route with this key or, if `server` is specified, of the instance behind that server.
	 */
	stats(route: string, server?: string): RouteTraffic {
		const meter = this.#routes.get(route)?.meter;
		const tally = server === undefined ? meter?.total : meter?.instances.get(serverNameSuffix(server))?.tally;
		return tally?.report ?? noTraffic;
	}

	/** Returns the problem that the visitors' requests or the probes have revealed; undefined if the route works. */
	failure(route: string): RouteProblem | undefined {
		return this.#routes.get(route)?.health.problem;
	}

	/** Returns hashes of the clients whose requests keep failing. */
	failingClients(route: string): readonly string[] | undefined {
		return this.#routes.get(route)?.health.failingClients;
	}

	ejected(route: string): Ejected | undefined {
		return this.#routes.get(route)?.ejected;
	}

	/** Returns the names of the servers to which a connection has failed since the last call. */
	takeUnconnectable(): ReadonlySet<string> {
		const servers = this.#unconnectable;
		this.#unconnectable = new Set();
		return servers;
	}
}
