import { computed, type Signal, signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useMemo } from "preact/hooks";
import type { AutopilotState, BriefServiceSummary, ClusterStatus, RouteTraffic } from "../../protocol/api/index.ts";
import { type CheckFacts, listEjections, stateOfInstance } from "../../protocol/api/instance-state.ts";
import { hasLeader } from "../../status/conclusions.ts";
import { findFaults } from "../../status/service-faults.ts";
import type { State } from "../health.ts";
import { buildRouteStates, buildServiceStates, findLostServers } from "../situation.ts";
import { useHeartbeat } from "./heartbeat.ts";
import { interruption, isVisible, type Live, notLoaded, staleness, withFailure } from "./live.ts";
import { useLiveList } from "./live-list.ts";
import { fetchJson, type JsonResponse } from "./request.ts";
import { isAnonymous } from "./token.ts";
import { usePolled } from "./tools.ts";

// The data that every page needs for the navigation, the alarm banner and the tab title. `StatusLoader` reads it once
// for all pages. The status is the agent's assessment of the datacenter, with its list of problems.

export const liveServices = signal<Live<readonly BriefServiceSummary[]>>(notLoaded);
export const liveServers = signal<Live<AutopilotState>>(notLoaded);
export const liveStatus = signal<Live<ClusterStatus>>(notLoaded);

/**
 * The current status. It is undefined if it may be outdated, because that would be misleading. An agent without a
 * leader still explains why, but its status is old until it reports a problem.
 */
export const status = computed(() => {
	const { value, failure } = liveStatus.value;
	const isOld = staleness.value !== undefined && (staleness.value.status === 0 || value?.Status === "ok");
	return failure === undefined && !isOld ? value : undefined;
});
export const problems = computed(() => status.value?.Problems ?? []);

const isStatusAwaited = computed(() => liveStatus.value.value === undefined && liveStatus.value.failure === undefined);

/** Holds instances back until the first status has arrived or failed, because they look healthy without ejections. */
export function afterStatus<T>(live: Live<T>): Live<T> {
	return isStatusAwaited.value && live.failure === undefined ? notLoaded : live;
}

export const lostServers = computed(() => findLostServers(liveServers.value.value));
/**
 * The last status of a cluster with a leader. Without one, the agent knows nothing of other machines' ejections and
 * crashes, and the old instances on the pages would turn healthy.
 */
const lastFullStatus = signal<ClusterStatus | undefined>(undefined);
liveStatus.subscribe(({ value }) => {
	if (value === undefined || hasLeader(value)) lastFullStatus.value = value;
});

export const ejections = computed(() => listEjections(lastFullStatus.value?.Routes ?? []));
/** The faults of each service, by its name. */
export const faults = computed(() => {
	const { Routes = [], Problems = [] } = lastFullStatus.value ?? {};
	return findFaults(Routes, Problems);
});
export const services = computed(() =>
	buildServiceStates(afterStatus(liveServices.value).value ?? [], lostServers.value, faults.value),
);
/** The services as their checks show them, which explains the state of their routes. */
const checkedServices = computed(() => buildServiceStates(liveServices.value.value ?? [], lostServers.value));
export const balancers = computed(() => liveStatus.value.value?.Balancers ?? []);
export const routes = computed(() => buildRouteStates(liveStatus.value.value?.Routes ?? [], checkedServices.value));

/** Says why a balancer has ejected an instance, or returns undefined if none has. */
export function ejectionOf(node: string, id: string): string | undefined {
	return ejections.value.find(({ Node, ID }) => Node === node && ID === id)?.Problem;
}

/** Returns an instance's state for any page. With `isStale` set to false, it is the last state that was known. */
export function instanceState(
	node: string,
	id: string,
	checks: readonly (CheckFacts & { readonly ServiceID: string })[],
	isStale = staleness.value !== undefined,
): State {
	return stateOfInstance(checks, { isEjected: ejectionOf(node, id) !== undefined, isStale });
}

/** Recent samples of the requests per second, oldest first. */
export const rates = signal<readonly number[]>([]);
const ratesMax = 48;

export type Rates = Pick<RouteTraffic, "RequestsPerSecond" | "ErrorsPerSecond">;

export function sumTraffic(all: readonly { readonly route: { readonly Traffic: Rates } }[]): Rates {
	const sum = (field: keyof Rates) => all.reduce((total, { route }) => total + route.Traffic[field], 0);
	return { RequestsPerSecond: sum("RequestsPerSecond"), ErrorsPerSecond: sum("ErrorsPerSecond") };
}

const statusStates = { ok: "passing", unknown: "none", warning: "warning", failure: "critical" } as const;

/** The state and heading of the overall status. `none` means that the state is unknown. */
export const headline = computed((): { readonly state: State; readonly text: string } => {
	if (status.value === undefined) return { state: "none", text: "Status unknown" };
	const { Status, Headline, Counts } = status.value;
	const isLimitedByToken = Status === "unknown" && Counts["token-limited"] !== undefined;
	if (!isLimitedByToken) return { state: statusStates[Status], text: Headline };

	return {
		state: "none",
		text: isAnonymous() ? "Log in to see the full status" : "This token sees only part of the status",
	};
});

/** The status is polled more often than other data, because every page shows it. */
const statusPollMs = 1_500;

/** Reads the status. It counts as partial if the agent reports that the token may not see everything. */
async function readStatus(abortSignal: AbortSignal): Promise<JsonResponse<ClusterStatus>> {
	const response = await fetchJson<ClusterStatus>(paths.status, abortSignal);
	return { ...response, isPartial: response.value.Counts["token-limited"] !== undefined };
}

const paths = {
	services: "v1/internal/ui/services?brief",
	status: "v1/disco/verdict?routes&limit=20",
	servers: "v1/operator/autopilot/state?lost",
} as const;

/**
 * The polling interval in a hidden tab. Such a tab keeps no stream open, but still polls so that the status in its
 * title stays current.
 */
const hiddenPollMs = 60_000;

async function refreshStatus(abortSignal: AbortSignal): Promise<void> {
	try {
		const { value, isPartial } = await readStatus(abortSignal);
		liveStatus.value = { value, isPartial, failure: undefined, readAt: new Date() };
	} catch (error) {
		if (!abortSignal.aborted) liveStatus.value = withFailure(liveStatus.peek(), error);
	}
}

/**
 * Keeps the signals in this file up to date, and renders nothing. Give it a `key` that changes with the token and the
 * datacenter, so that it starts over when they change.
 */
export function StatusLoader() {
	const live = useLiveList<BriefServiceSummary>(paths.services, ({ Name }) => Name).value;
	const polledStatus = usePolled(readStatus, statusPollMs);
	const servers = usePolled((abortSignal) => fetchJson<AutopilotState>(paths.servers, abortSignal));

	usePublish(liveServices, live);
	usePublish(liveStatus, polledStatus);
	usePublish(liveServers, servers);

	const heartbeat = useHeartbeat();
	const listFailure = useMemo(
		() => live.failure && { ...live.failure, answeredAt: live.readAt ?? live.failure.since },
		[live],
	);
	usePublish(interruption, heartbeat ?? listFailure);

	// Record a sample of the request rate for each new status.
	useLayoutEffect(() => {
		const rate = sumTraffic(routes.peek()).RequestsPerSecond;
		rates.value = polledStatus.value === undefined ? [] : [...rates.peek(), rate].slice(-ratesMax);
	}, [polledStatus.value]);

	useEffect(() => {
		if (isVisible.value) return;
		const controller = new AbortController();
		const timer = setInterval(() => void refreshStatus(controller.signal), hiddenPollMs);
		return () => {
			clearInterval(timer);
			controller.abort();
		};
	}, [isVisible.value]);

	return null;
}

/** Copies a value into a signal that other components read. */
function usePublish<T>(shared: Signal<T>, value: T): void {
	useLayoutEffect(() => {
		shared.value = value;
	}, [value]);
}
