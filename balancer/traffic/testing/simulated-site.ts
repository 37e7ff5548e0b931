import { FakeClock } from "../../../lib/env/testing/index.ts";
import type { RouteTrafficDetail } from "../../../protocol/api/index.ts";
import { parseRouteAddress } from "../../../protocol/routes/index.ts";
import type { Counters } from "../../../template/haproxy/index.ts";
import { takesRequests } from "../../../template/haproxy/index.ts";
import type { RouteOptions } from "../../options/list.ts";
import { emptyContext } from "../../options/option.ts";
import { buildBackend } from "../../proxy/backends.ts";
import type { Claim } from "../../routes/labels.ts";
import type { Route } from "../../routes/types.ts";
import { History } from "../history.ts";
import { Prober } from "../probes/prober.ts";
import type { SendProbe } from "../probes/send.ts";
import { instanceCounts } from "../questions.ts";
import { BackendMeter } from "../route-meter.ts";
import { type RouteEvent, RouteWatch } from "../route-watch.ts";
import type { Symptom } from "../symptom.ts";

/**
 * The simulated application's response to one request. It arrives after `ms`, which is infinite for a hanging instance.
 * A stream stays open after its headers.
 */
export interface Reply {
	readonly status: number;
	readonly ms?: number;
	readonly isStream?: true;
	readonly isGrpcFailure?: true;
	readonly location?: string;
}

/** Simulates the application behind the route. `replica` counts from 0. A probe is never logged in. */
export type Application = (path: string, replica: number, isProbe: boolean) => Reply;

/** One row of HAProxy's counters, for a server or for the whole backend. */
type Row = { -readonly [Name in keyof Counters]: Counters[Name] };

const readingMs = 3_000;
const clientTimeoutMs = 60_000;

/**
 * Simulates one route with its `RouteWatch` and a model of HAProxy: round robin, counters and log lines. Ejections
 * apply immediately.
 */
export class SimulatedSite {
	readonly clock = new FakeClock();
	readonly events: RouteEvent[] = [];
	failures = 0;
	/** The longest time that a visitor has waited, with or without a response. */
	longestWaitMs = 0;
	/** Records each change of `status`, with its time. */
	readonly statusChanges: { readonly status: string; readonly atMs: number }[] = [];
	probes = 0;
	application: Application;
	/** Returns the status with which the forward auth service responds to a client. */
	login: (client: string) => number = () => 200;
	readonly #watch: RouteWatch;
	readonly #meter = new BackendMeter();
	readonly #history = new History();
	readonly #rows = new Map<string | undefined, Row>();
	readonly #cookies = new Map<string, string>();
	#route: Route;
	#roundRobinIndex = 0;
	/** The time of the early reading that is scheduled, if any. */
	#earlyReadingAtMs = Infinity;

	constructor(application: Application, replicas: number, options: RouteOptions = {}) {
		this.application = application;
		this.#route = routeWith(replicas, options, 1);

		this.#watch = new RouteWatch(this.#served(), {
			clock: this.clock,
			prober: new Prober(this.clock, this.#sendProbe),
			currentRoute: () => this.#route,
			onEvent: (event) => this.events.push(event),
			onEjections: () => this.#watch.follow(this.#served()),
			onProblem: () => {
				const { status } = this;
				if (status !== this.statusChanges.at(-1)?.status)
					this.statusChanges.push({ status, atMs: this.clock.monotonicMs() });
			},
		});
		this.every(readingMs, () => {
			this.#read();
			const { total, instances } = this.#watch.endPeriod(readingMs / 1_000, this.clock.monotonicMs());

			const endMs = this.clock.nowMs();
			this.#history.advance(endMs);
			this.#history.add(this.#route.key, { startMs: endMs - readingMs, endMs }, total, instances);
		});
	}

	/** Returns what `GET /v1/disco/traffic` would, with the counts and the summary together. */
	readTraffic(): RouteTrafficDetail {
		this.#read();
		const History = this.#history.read(this.#route.key, "summary");
		const Instances = instanceCounts(this.#watch, [], { connectError: () => "" }, () => undefined);
		const Counts = this.#watch.meter.total.total.counts;
		return { Address: this.#route.key, Service: "shop", Instances, Counts, ...(History && { History }) };
	}

	get problem() {
		return this.#watch.health.problem;
	}

	get failingClients() {
		return this.#watch.health.failingClients;
	}

	get traffic() {
		return this.#watch.meter.total.report;
	}

	get status(): "all right" | "warning" | "down" | "ejected" {
		if (this.problem !== undefined) return this.problem.isDown ? "down" : "warning";
		return [...(this.#watch.ejected?.values() ?? [])].some(Boolean) ? "ejected" : "all right";
	}

	run(seconds: number): Promise<void> {
		return this.clock.advanceAsync(1_000 * seconds);
	}

	/** Runs `action` periodically. Returns a function that stops it. */
	every(intervalMs: number, action: (round: number) => void): () => void {
		let round = 0;
		const next = () => {
			timer = this.clock.after(intervalMs, next);
			action(round++);
		};
		let timer = this.clock.after(intervalMs, next);
		return () => timer.cancel();
	}

	/** Simulates a deployment, by replacing all instances with new ones. */
	replaceInstances(): void {
		const { claims, options } = this.#route;
		this.#route = routeWith(claims.length, options, (claims[0]?.instance.CreateIndex ?? 0) + 1);
		this.#watch.follow(this.#served());
	}

	/** Simulates one request from a visitor, who leaves after `patienceMs` without a response. */
	visit(client: string, path: string, patienceMs = clientTimeoutMs): void {
		const backend = this.#row(undefined);
		const loginStatus = this.login(client);
		backend.requests++;

		if (loginStatus >= 500) this.#log({ client, path, server: "", durationMs: 0 }, "login-failed");
		if (loginStatus !== 200) return;

		const { name, port } = this.#chooseServer(client);
		const rows = [backend, this.#row(name)];
		this.#row(name).requests++;
		for (const row of rows) row.open++;

		const end = (durationMs: number, symptom: Symptom | undefined) => {
			this.longestWaitMs = Math.max(this.longestWaitMs, durationMs);
			if (symptom !== undefined) this.#log({ client, path, server: name, durationMs }, symptom);
		};
		const durationMs = Math.min(this.application(path, port - 1, false).ms ?? 10, patienceMs);

		this.clock.after(durationMs, () => {
			// The application is called again, so that open requests fail too if it has broken in the meantime.
			const reply = this.application(path, port - 1, false);
			if (durationMs < patienceMs && reply.ms !== Infinity) end(durationMs, respond(rows, reply, durationMs));
			else this.clock.after(patienceMs - durationMs, () => end(patienceMs, abandon(rows, patienceMs)));
		});
	}

	#chooseServer(client: string) {
		const servers = this.#watch.served.backend.servers.filter(takesRequests);
		const pinned = servers.find(({ name }) => name === this.#cookies.get(client));
		const server = pinned ?? servers[this.#roundRobinIndex++ % servers.length];
		if (server === undefined) throw new Error("all instances are ejected");

		if (pinned === undefined) this.#row(server.name).balanced++;
		if (this.#route.options.sticky) this.#cookies.set(client, server.name);
		return server;
	}

	#log(request: Parameters<RouteWatch["requestFailed"]>[0], symptom: Symptom): void {
		this.failures++;
		this.#watch.requestFailed(request, symptom, this.clock.monotonicMs());
		this.#readWhenDue();
	}

	#read(): void {
		const { servers } = this.#watch.served.backend;
		const rows = servers.map((server) => ({ ...this.#row(server.name), inRotation: takesRequests(server) }));

		this.#watch.addReading(this.#meter.addReading([...rows, { ...this.#row(undefined) }]), this.clock.monotonicMs());
		this.#readWhenDue();
	}

	#readWhenDue(): void {
		const { dueMs } = this.#watch;
		if (dueMs >= this.#earlyReadingAtMs) return;

		this.#earlyReadingAtMs = dueMs;
		this.clock.after(dueMs - this.clock.monotonicMs(), () => {
			if (this.#earlyReadingAtMs !== dueMs) return;
			this.#earlyReadingAtMs = Infinity;
			this.#read();
		});
	}

	readonly #sendProbe: SendProbe = ({ path, port }, signal) => {
		const { status, ms = 10, isGrpcFailure = false, location } = this.application(path, port - 1, true);
		this.probes++;

		return new Promise((resolve, reject) => {
			signal.addEventListener("abort", () => reject(signal.reason));
			if (Number.isFinite(ms)) this.clock.after(ms, () => resolve({ status, isGrpc: isGrpcFailure, location }));
		});
	};

	#served() {
		return { route: this.#route, backend: buildBackend(this.#route, emptyContext, this.#watch?.ejected) };
	}

	/** Returns the counters of a server, or those of the backend if `server` is undefined. */
	#row(server: string | undefined): Row {
		const row = this.#rows.get(server) ?? { ...emptyRow, server };
		this.#rows.set(server, row);
		return row;
	}
}

function abandon(rows: readonly Row[], waitedMs: number): Symptom {
	for (const row of rows) {
		row.open--;
		row.clientAborts++;
		// The backend counts it as a response with the status 400.
		if (row.server === undefined) row.clientErrors++;
	}
	return waitedMs < 1_000 ? "cancelled" : "abandoned";
}

function respond(rows: readonly Row[], { status, isStream, isGrpcFailure }: Reply, ms: number): Symptom | undefined {
	for (const row of rows) {
		row.responses++;
		row.averageMs += (ms - row.averageMs) / Math.min(row.responses, 1_024);
		row.slowestMs = Math.max(row.slowestMs, ms);

		if (status >= 500) row.serverErrors++;
		else if (status >= 400) row.clientErrors++;
		if (!isStream) row.open--;
	}

	if (isGrpcFailure) return "failed-late";
	return status >= 500 ? "failed" : undefined;
}

const emptyRow: Row = {
	backend: "route_1",
	server: undefined,
	inRotation: true,
	requests: 0,
	balanced: 0,
	retries: 0,
	responses: 0,
	clientErrors: 0,
	serverErrors: 0,
	otherStatuses: 0,
	informational: 0,
	connectErrors: 0,
	headerErrors: 0,
	clientAborts: 0,
	open: 0,
	failedConnections: 0,
	averageMs: 0,
	slowestMs: 0,
};

/** Returns a route whose instances have the ports 1, 2 and so on. */
export function routeWith(replicas: number, options: RouteOptions, CreateIndex = 1, text = "shop.test"): Route {
	const address = parseRouteAddress(text);
	const claims = Array.from({ length: replicas }, (_, at): Claim => {
		const identity = {
			Node: "m1",
			ID: `shop-${(CreateIndex - 1) * replicas + at + 1}`,
			Name: "shop",
			Address: "192.0.2.9",
			Port: at + 1,
		};
		const health = { Status: "passing", Failing: "", Weights: { Passing: 1, Warning: 1 } } as const;
		return { address, options, instance: { ...identity, ...health, Tags: [], Meta: {}, CreateIndex, ModifyIndex: 1 } };
	});

	const unchanged = { previousOptions: [], redirectTo: undefined, vacantSinceMs: undefined, isAvailable: true };
	return { key: text, address, service: "shop", number: 1, claims, options, ...unchanged };
}
