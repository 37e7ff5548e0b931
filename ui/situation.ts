import type {
	AutopilotState,
	BriefServiceSummary,
	MergedRoute,
	Problem,
	TimelineEntry,
} from "../protocol/api/index.ts";
import { unknownCodes } from "../protocol/api/problems.ts";
import type { Fault } from "../status/service-faults.ts";
import { type Counts, describeService, type State } from "./health.ts";

// Derives the states of servers, services and routes from the agent's responses. All pages use these states, so that
// the navigation and the lists agree. The overall status is not derived here, because the agent computes it.

/**
 * Every server is an instance of this service, which is how Consul's tools find servers. The UI hides it and shows the
 * servers instead.
 */
export const serversService = "consul";

/** A server that stopped responding, whether or not autopilot has removed it yet. */
export interface LostServerInfo {
	readonly name: string;
	readonly address: string;
	/** When it stopped responding. */
	readonly sinceMs: number;
	/** Undefined until autopilot has removed it. */
	readonly removedMs?: number;
	/**
	 * The names of the services, and the number of instances, that were removed from the catalog with the server. Both
	 * are empty until autopilot removes the server, because until then its instances are still in the catalog, with
	 * failing checks.
	 */
	readonly services: readonly string[];
	readonly instances: number;
}

/** Returns the servers that autopilot has removed after a failure, followed by the failed ones that it still lists. */
export function findLostServers(state: AutopilotState | undefined): readonly LostServerInfo[] {
	const removed = (state?.LostServers ?? []).map(({ Name, Address, Failed, Removed, Services, Instances }) => ({
		name: Name,
		address: Address,
		sinceMs: Date.parse(Failed ?? Removed),
		removedMs: Date.parse(Removed),
		services: Services,
		instances: Instances,
	}));

	const failed = Object.values(state?.Servers ?? {})
		.filter(({ NodeStatus, Name }) => NodeStatus === "failed" && !removed.some(({ name }) => name === Name))
		.map(({ Name, Address, StableSince }) => ({
			name: Name,
			address: Address,
			sinceMs: Date.parse(StableSince),
			services: [],
			instances: 0,
		}));

	return [...removed, ...failed];
}

/**
 * The maximum time between the removal of a server's node from the catalog and the record of its loss. These are
 * separate writes, and a leader election in between can delay the second one.
 */
const removalWindowMs = 5 * 60_000;

/**
 * Returns whether a timeline entry is the removal of the lost server's node, or of an instance or check on that node.
 */
export function isCausedByLoss({ name, sinceMs, removedMs = sinceMs }: LostServerInfo, entry: TimelineEntry): boolean {
	if (entry.Node !== name || entry.After !== undefined || entry.IsDeregistered) return false;
	const timeMs = Date.parse(entry.Time);
	return Math.abs(timeMs - removedMs) < removalWindowMs && (isLoss(entry) || timeMs >= sinceMs);
}

/** Returns whether a timeline entry removes an instance or node whose agent had stopped responding. */
export function isLoss({ Checks, FirstTime, IsDeregistered }: TimelineEntry): boolean {
	return Checks?.["serfHealth"] === "critical" && FirstTime === undefined && !IsDeregistered;
}

export interface ServiceState {
	readonly name: string;
	readonly state: State;
	/** A summary of the instances: `5 of 8 healthy`. */
	readonly health: string;
	/** The reason why the service is not healthy, or an empty string. */
	readonly reason: string;
	/** `faultSince` if it is set, and otherwise when the checks last changed. */
	readonly changedAt: number | undefined;
	/** Set if the reason is a failing route or an ejection: when the route's problem began. */
	readonly faultSince?: string | undefined;
	/** Undefined if all instances were lost with a server. */
	readonly summary: BriefServiceSummary | undefined;
}

const startingReason = "Starting: a check has no result yet";

/** Returns all services, including those that were lost with a server. */
export function buildServiceStates(
	summaries: readonly BriefServiceSummary[],
	lost: readonly LostServerInfo[],
	faultsByService: ReadonlyMap<string, readonly Fault[]> = new Map(),
): readonly ServiceState[] {
	const lostServerByService = new Map(lost.flatMap((server) => server.services.map((name) => [name, server] as const)));

	const present = summaries.map((summary): ServiceState => {
		const { Name: name } = summary;
		const faults = faultsByService.get(name);
		const ejected = faults?.filter(({ kind }) => kind === "ejected") ?? [];
		const counts = toHealthCounts(summary, ejected.length);
		const isOnlyStarting = counts.starting !== 0 && counts.critical + counts.warning === 0;
		const checkReason = isOnlyStarting ? startingReason : summary.Reason;
		const ejection = counts.critical === 0 ? ejected[0] : undefined;
		const reason = ejection?.reason ?? checkReason;
		const server = lostServerByService.get(name);
		// The services that are still in the map after this loop have no instances left.
		lostServerByService.delete(name);

		const shown = describeService(counts, { faults, hasLostInstances: server !== undefined });
		const isOnlyReduced = server !== undefined && reason === "" && shown.reason === undefined;
		const faultSince = shown.reason === undefined ? ejection?.since : shown.since;
		const changed = faultSince ?? summary.ChangedAt;
		return {
			name,
			summary,
			state: shown.state,
			health: isOnlyReduced ? `Only ${summary.InstanceCount} left` : shown.health,
			reason: isOnlyReduced ? `Instances lost with ${server.name}` : (shown.reason ?? reason),
			changedAt: changed === undefined ? undefined : Date.parse(changed),
			faultSince,
		};
	});

	const fullyLost = [...lostServerByService].map(
		([name, server]): ServiceState => ({
			name,
			summary: undefined,
			state: "critical",
			health: "No instance",
			reason: `Lost with ${server.name}, which ran all its instances`,
			changedAt: server.sinceMs,
		}),
	);

	return [...present, ...fullyLost].filter(({ name }) => name !== serversService);
}

/** The agent's summary does not know of ejections, so it counts those instances as passing, unchecked or warning. */
function toHealthCounts(service: BriefServiceSummary, ejectionCount: number): Counts {
	const { InstancesStarting: starting = 0 } = service;

	let ejected = 0;
	const withoutEjected = (count: number) => {
		const taken = Math.min(count, ejectionCount - ejected);
		ejected += taken;
		return count - taken;
	};

	return {
		starting,
		critical: service.InstancesCritical - starting,
		maintenance: service.InstancesMaintenance,
		passing: withoutEjected(service.InstancesPassing),
		none: withoutEjected(service.InstancesUnchecked),
		warning: withoutEjected(service.InstancesWarning),
		ejected,
	};
}

export interface RouteState {
	readonly name: string;
	readonly state: State;
	readonly reason: string;
	/** Whether the route fails only because the checks of its service fail. */
	readonly followsService: boolean;
	readonly route: MergedRoute;
}

/**
 * Maps the route states that balancers report to the UI's states. `refused` means that the route's definition was
 * rejected.
 */
export const routeStates: Readonly<Record<MergedRoute["State"], State>> = {
	down: "critical",
	refused: "critical",
	degraded: "warning",
	ok: "passing",
};

/**
 * Returns the state of each route. If a route fails because of its service's checks, the service's reason is used,
 * because it includes the check's output. A balancer reports only the name of the check.
 */
export function buildRouteStates(
	routes: readonly MergedRoute[],
	services: readonly ServiceState[],
): readonly RouteState[] {
	const unhealthy = new Map(services.filter(({ reason }) => reason !== "").map((each) => [each.name, each]));

	return routes.map((route) => {
		const [problem = ""] = route.Problems;
		const isCausedByService = route.Cause === "check-failing" || route.Cause === "no-instance";
		const service = isCausedByService ? unhealthy.get(route.Service) : undefined;
		const isStarting = route.State === "degraded" && service?.state === "starting";

		return {
			route,
			name: route.Address || "No address",
			state: isStarting ? "starting" : routeStates[route.State],
			reason: service?.state === "maintenance" ? `${problem}: ${service.reason}` : (service?.reason ?? problem),
			followsService: service !== undefined,
		};
	});
}

/** Returns the state in which a problem is shown. A problem that only says that something is unknown gets `none`. */
export function stateOfProblem({ Code, Severity }: Problem): State {
	if (Severity === "failure") return "critical";
	if (Code === "maintenance" || Code === "service-maintenance") return "maintenance";
	if (Code === "service-starting") return "starting";
	return unknownCodes.some((code) => code === Code) ? "none" : "warning";
}

export function countInState(rows: readonly { readonly state: State }[], targetState: State): number {
	return rows.reduce((sum, { state }) => sum + Number(state === targetState), 0);
}
