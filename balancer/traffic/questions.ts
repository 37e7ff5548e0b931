import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { InstanceProbe, InstanceTraffic, RouteTrafficDetail, TrafficQuestion } from "../../protocol/api/index.ts";
import { backendNumber } from "../../protocol/routes/backend-number.ts";
import { routeAddressText } from "../../protocol/routes/index.ts";
import { noCounts } from "../../protocol/traffic/index.ts";
import type { Counters, Server } from "../../template/haproxy/index.ts";
import { serverSuffix } from "../proxy/backends.ts";
import { serverNameSuffix } from "../proxy/ejected-servers.ts";
import type { Snapshot } from "../proxy/snapshot.ts";
import type { Claim } from "../routes/labels.ts";
import type { Route } from "../routes/types.ts";
import { openInPreviousProcesses } from "./previous-processes.ts";
import { instanceSuffix, isHttp } from "./route-meter.ts";
import type { RouteWatch } from "./route-watch.ts";
import { readUploads, type UploadCounter } from "./uploads.ts";
import type { TrafficWatch } from "./watch.ts";

/**
 * The maximum number of routes for each view, and of instances for the `counts` view. These limits keep a response
 * below the one megabyte that the agent accepts.
 */
const routesMax = { summary: 200, history: 4 };
const instancesMax = 2_000;

interface Reachability {
	/**
	 * Returns why a server is unreachable, an empty string if it accepts connections, or undefined if it has not been
	 * tried.
	 */
	connectError(server: Server): string | undefined;
}

interface Sources {
	readonly traffic: TrafficWatch;
	readonly reachability: Reachability;
	readonly snapshot: Snapshot | undefined;
	readonly masterSocket: string;
	readonly clock: Clock;
}

/**
 * Handles this balancer's part of `GET /v1/disco/traffic`. The `counts` view reads HAProxy's current counters, and the
 * other views return the recorded history. Errors: `TRAFFIC_UNKNOWN`, `HAPROXY_REFUSED`, `HAPROXY_ANSWER`.
 */
export async function handleTrafficQuestion(
	{ Routes, Services, View, Probe: probeToken, Uploads }: TrafficQuestion,
	{ traffic, reachability, snapshot, masterSocket, clock }: Sources,
): Promise<readonly RouteTrafficDetail[]> {
	if (snapshot === undefined) throw trafficUnknownError("the routes have not been read yet");

	const [addresses, services] = [new Set(Routes), new Set(Services.map((name) => name.toLowerCase()))];
	const routes = [...snapshot.table.routes.values()].filter(
		({ address, service }) => addresses.has(routeAddressText(address)) || services.has(service.toLowerCase()),
	);

	if (View !== "counts") {
		return routes.slice(0, routesMax[View]).map((route) => {
			const History = traffic.history.read(route.key, View);
			return { ...routeIdentity(route), ...(History && { History }) };
		});
	}

	const proxied = routes.filter(({ redirectTo }) => redirectTo === undefined);
	if (proxied.flatMap(({ claims }) => claims).length > instancesMax)
		throw trafficUnknownError(`the routes have more than ${instancesMax} instances`);

	// Read the current HAProxy process before the old ones. If a reload happens in between, its requests are then found
	// among the old processes instead of being missed.
	const watches = await Promise.all(proxied.map((route) => traffic.read(route)));
	const oldProcessRows = await openInPreviousProcesses(masterSocket, clock);
	const countUploads = Uploads ? await readUploads(masterSocket) : undefined;

	return watches.map((watch) => {
		if (watch === undefined) throw trafficUnknownError("HAProxy did not return its counters");

		const { route } = watch.served;
		const probeState = (claim: Claim) =>
			probeToken === undefined ? undefined : traffic.requestedProbes.startOrGet(probeToken, route, claim);
		const Instances = instanceCounts(watch, oldProcessRows, reachability, probeState, countUploads);
		const IsLoading = !traffic.isLoaded(watch.served);
		return {
			...routeIdentity(route),
			Instances,
			Counts: watch.meter.total.total.counts,
			...(IsLoading && { IsLoading }),
			IsHeld: snapshot.held.has(route.number),
		};
	});
}

function routeIdentity({ address, service }: Route): RouteTrafficDetail {
	return {
		Address: routeAddressText(address),
		...(address.scope !== undefined && { Project: address.scope }),
		Service: service,
	};
}

/**
 * Returns the counts and the state of each instance. Requests that are still open in old HAProxy processes are
 * included.
 */
export function instanceCounts(
	{ served, meter, ejected }: RouteWatch,
	oldProcessRows: readonly Counters[],
	reachability: Reachability,
	probeState: (claim: Claim) => InstanceProbe | undefined,
	countUploads?: UploadCounter,
): readonly InstanceTraffic[] {
	const { route, backend } = served;
	const routeRows = oldProcessRows.filter((row) => backendNumber(row.backend) === route.number);
	const servers = new Map(backend.servers.map((server) => [serverNameSuffix(server.name), server]));

	return route.claims.map((claim) => {
		const { instance } = claim;
		const suffix = serverSuffix(instance);
		const { tally, inRotation = false } = meter.instances.get(suffix) ?? {};
		const counts = tally?.total.counts ?? noCounts;

		const Open = counts.Open + countOpenRequests(routeRows, suffix, backend.servers);

		const server = servers.get(suffix);
		// A redirect needs no connection to its instance, so the instance counts as reachable.
		const isRedirect = route.options.redirect !== undefined;
		// This is empty if the instance is reachable, and undefined if that is not known.
		let connectError: string | undefined;
		if (isRedirect) connectError = "";
		else if (server !== undefined) connectError = reachability.connectError(server);

		// The reason for an ejection is empty during a trial, which is reported as standby and not as an ejection.
		const isOnTrial = ejected?.get(suffix) === "";
		const isSpare = server?.state === "ready" && server.weight === 0 && !ejected?.has(suffix);
		const Probe = probeState(claim);

		return {
			ID: instance.ID,
			Node: instance.Node,
			InRotation: inRotation,
			Ejected: Boolean(ejected?.get(suffix)),
			StandsBy: isRedirect || isOnTrial || isSpare,
			...(connectError !== undefined && { Reachable: connectError === "" }),
			Counts: { ...counts, Open, Waiting: isHttp(route) ? counts.Waiting : 0 },
			...(tally?.departures.length && { Departures: [...tally.departures] }),
			...(countUploads && { UploadedBytes: countUploads(served, suffix) }),
			...(Probe && { Probe }),
			Role: instance.Gate?.Role ?? "none",
		};
	});
}

/** Sums the open requests in the rows that belong to the instance whose server name ends in `suffix`. */
function countOpenRequests(rows: readonly Counters[], suffix: string, servers: readonly Server[]): number {
	const instanceRows = rows.filter(({ server: name = "" }) => instanceSuffix(name, servers) === suffix);
	return instanceRows.reduce((sum, { open }) => sum + open, 0);
}

const trafficUnknownError = (reason: string) => new DiscoError("TRAFFIC_UNKNOWN", reason);
