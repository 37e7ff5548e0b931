import type { TrafficCounts } from "../../protocol/api/index.ts";
import { type Counters, endpointText, type Server, takesRequests } from "../../template/haproxy/index.ts";
import { type RouteBackend, serverSuffix } from "../proxy/backends.ts";
import { isEjected, serverNameSuffix } from "../proxy/ejected-servers.ts";
import { shortInstanceName } from "../routes/instance.ts";
import type { Route } from "../routes/types.ts";
import { ServerMeter, type TrafficIncrease } from "./server-meter.ts";
import { addIncreases, noIncrease, Tally } from "./tally.ts";

/** A route with its HAProxy backend. */
export interface ServedRoute {
	readonly route: Route;
	readonly backend: RouteBackend;
}

export interface MeteredInstance {
	/** `NAME@NODE` */
	readonly name: string;
	/** Changes when the container is replaced by one with the same name. */
	readonly id: string;
	readonly tally: Tally;
	/**
	 * Failures in HAProxy's log that its counters show as successes, such as gRPC errors. They are added to the tally at
	 * the next reading.
	 */
	lateFailures: number;
	inRotation: boolean;
}

/** Sums HAProxy's counters for one route and its instances. */
export class RouteMeter {
	readonly total = new Tally();
	/** The instances, keyed by `serverSuffix`. */
	instances: ReadonlyMap<string, MeteredInstance> = new Map();
	#route: Route | undefined;
	#gaveUpSinceReading = 0;

	/** Updates the instances from the route, and returns the ones that are new. */
	follow(route: Route): readonly MeteredInstance[] {
		if (route === this.#route) return [];
		const previous = this.instances;
		this.#route = route;

		this.instances = new Map(
			route.claims.map(({ instance }) => {
				const suffix = serverSuffix(instance);
				const id = `${suffix} ${instance.CreateIndex}`;

				// A container does not inherit the failures of its predecessor with the same name.
				const known = previous.get(suffix);
				const { tally = new Tally(), lateFailures = 0 } = known?.id === id ? known : {};
				const inRotation = known?.inRotation ?? false;
				return [suffix, { name: shortInstanceName(instance), id, tally, inRotation, lateFailures }];
			}),
		);

		return [...this.instances].flatMap(([suffix, each]) => (previous.get(suffix)?.id === each.id ? [] : each));
	}

	/** Returns the instances that get requests, or would get them if they were not ejected, by `serverSuffix`. */
	usable({ backend }: ServedRoute): ReadonlyMap<string, MeteredInstance> {
		const servers = backend.servers.filter((server) => takesRequests(server) || isEjected(server, backend.ejected));
		const suffixes = new Set(servers.map(({ name }) => serverNameSuffix(name)));

		return new Map([...this.instances].filter(([suffix]) => suffixes.has(suffix)));
	}

	/** Counts a visitor who gave up waiting for an instance, or while the route had none. */
	addGiveUp(instance: MeteredInstance | undefined, { wasConnected }: { readonly wasConnected: boolean }): void {
		if (instance !== undefined) instance.tally.gaveUp++;
		this.total.gaveUp++;
		if (wasConnected) this.#gaveUpSinceReading++;
	}

	/** Adds the increases from one reading of the route's backend to the tallies. */
	addReading(rows: readonly MeteredRow[], { route, backend }: ServedRoute): void {
		const increases = new Map<string, TrafficIncrease>();
		const inRotation = new Set<string>();
		for (const { counters, increase } of rows) {
			if (counters.server === undefined) continue;
			const suffix = instanceSuffix(counters.server, backend.servers);
			increases.set(suffix, addIncreases(increases.get(suffix) ?? noIncrease, increase));
			if (counters.inRotation) inRotation.add(suffix);
		}

		let lateFailures = 0;
		for (const [suffix, instance] of this.instances) {
			instance.tally.add(withFailures(increases.get(suffix) ?? noIncrease, instance.lateFailures));
			lateFailures += instance.lateFailures;
			instance.lateFailures = 0;
			instance.inRotation = inRotation.has(suffix);
		}

		// The row without a server is that of the backend as a whole.
		const backendIncrease = rows.find(({ counters }) => counters.server === undefined)?.increase ?? noIncrease;
		const servers = [...increases.values()].reduce(addIncreases, noIncrease);
		const counts = routeCounts(route, backendIncrease.counts, servers.counts);

		// The backend counts a connected visitor who gave up as a response with the status 400.
		const ClientErrors = Math.max(0, counts.ClientErrors - this.#gaveUpSinceReading);
		const responses = backendIncrease.counts.Responses - this.#gaveUpSinceReading;
		this.#gaveUpSinceReading = 0;

		// The backend counts a response only at its end. Open streams could therefore hide the balancer's errors in the
		// total, and streams that end could pass for its own responses.
		const ownErrors = ClientErrors + counts.ServerErrors - servers.counts.ClientErrors - servers.counts.ServerErrors;
		const notForwarded = counts.Requests - servers.counts.Requests;
		this.total.ownResponses += Math.max(0, ownErrors, Math.min(responses - servers.counts.Responses, notForwarded));
		this.total.add(withFailures({ ...backendIncrease, counts: { ...counts, ClientErrors } }, lateFailures));
	}
}

function withFailures(increase: TrafficIncrease, failures: number): TrafficIncrease {
	const { counts } = increase;
	return failures === 0
		? increase
		: { ...increase, counts: { ...counts, ServerErrors: counts.ServerErrors + failures } };
}

/**
 * Returns the counts of a whole route. They come from the backend, which also counts the balancer's own responses. A
 * reset is therefore already included as a 502, so `Broken` is 0. The responses and their times come from the
 * instances.
 */
function routeCounts(route: Route, backend: TrafficCounts, { Responses, ResponseMs }: TrafficCounts): TrafficCounts {
	return isHttp(route) ? { ...backend, Broken: 0, Responses, ResponseMs } : backend;
}

export const isHttp = ({ address }: Route) => address.scheme.startsWith("http");

/**
 * Returns the `serverSuffix`, which identifies the instance behind an HAProxy server. An instance may have an
 * additional server for gRPC. Its name lacks that suffix, so it is matched to the main server by its address.
 */
export function instanceSuffix(name: string, servers: readonly Server[]): string {
	const grpc = name.startsWith("grpc.") ? servers.find((server) => server.name === name) : undefined;
	const main = grpc && servers.find((server) => endpointText(server) === endpointText(grpc));
	return serverNameSuffix(main?.name ?? name);
}

export interface MeteredRow {
	readonly counters: Counters;
	readonly increase: TrafficIncrease;
}

/**
 * Remembers the last counters of a backend in one HAProxy process, to compute how much they have increased. It is
 * separate from `RouteMeter`, because a backend and its counters can be reused for another route.
 */
export class BackendMeter {
	#meters = new Map<string | undefined, ServerMeter>();

	addReading(rows: readonly Counters[]): readonly MeteredRow[] {
		const previous = this.#meters;
		this.#meters = new Map();

		return rows.map((counters) => {
			if (counters.requests === 0) return { counters, increase: noIncrease };

			const known = previous.get(counters.server);
			const meter = known?.isContinuedBy(counters) ? known : new ServerMeter();
			this.#meters.set(counters.server, meter);
			return { counters, increase: meter.addReading(counters) };
		});
	}
}

/**
 * Holds the meters of the last two HAProxy processes. Each process has counters of its own, and for a moment after a
 * reload either of them may reply.
 */
export class ProcessMeters {
	#processes: { readonly pid: number; readonly meters: Map<string, BackendMeter> }[] = [];

	/** Returns the meter of a backend in a process, and creates it if necessary. */
	of(pid: number, backend: string): BackendMeter {
		let process = this.#processes.find((each) => each.pid === pid);
		if (process === undefined) {
			process = { pid, meters: new Map() };
			this.#processes = [...this.#processes.slice(-1), process];
		}

		const meter = process.meters.get(backend) ?? new BackendMeter();
		process.meters.set(backend, meter);
		return meter;
	}
}
