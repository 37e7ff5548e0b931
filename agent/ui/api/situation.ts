import { computed, type Signal, signal } from "@preact/signals";
import { useEffect, useLayoutEffect } from "preact/hooks";
import type { AutopilotState, BriefServiceSummary, RouteTraffic, Verdict } from "../../../lib/api/index.ts";
import type { State } from "../health.ts";
import { buildRouteStates, buildServiceStates, findLostServers } from "../situation.ts";
import { usePolled } from "./consumers.ts";
import { interruption, isVisible, type Live, notLoaded, toFailure } from "./live.ts";
import { useLiveList } from "./live-list.ts";
import { fetchJson, type JsonResponse } from "./request.ts";
import { isAnonymous } from "./token.ts";

// The data that every page needs for the navigation, the alarm and the tab title. It is read once and shared by all
// pages.

export const liveServices = signal<Live<readonly BriefServiceSummary[]>>(notLoaded);
export const liveServers = signal<Live<AutopilotState>>(notLoaded);
export const liveVerdict = signal<Live<Verdict>>(notLoaded);

/** Undefined while the status cannot be read, because an old status may be wrong. */
export const verdict = computed(() => (liveVerdict.value.failure === undefined ? liveVerdict.value.value : undefined));
export const problems = computed(() => verdict.value?.Problems ?? []);

export const lostServers = computed(() => findLostServers(liveServers.value.value));
export const services = computed(() => buildServiceStates(liveServices.value.value ?? [], lostServers.value));
export const balancers = computed(() => liveVerdict.value.value?.Balancers ?? []);
export const routes = computed(() => buildRouteStates(liveVerdict.value.value?.Routes ?? [], services.value));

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
	if (verdict.value === undefined) return { state: "none", text: "Status unknown" };
	const { Status, Headline, Counts } = verdict.value;
	if (Status !== "unknown" || Counts["token-limited"] === undefined)
		return { state: statusStates[Status], text: Headline };

	return {
		state: "none",
		text: isAnonymous() ? "Log in to see the full status" : "This token sees only part of the status",
	};
});

/** The status is polled more often than other data, because every page shows it. */
const verdictPollMs = 1_500;

async function readVerdict(ended: AbortSignal): Promise<JsonResponse<Verdict>> {
	const response = await fetchJson<Verdict>(paths.verdict, ended);
	return { ...response, isPartial: response.value.Counts["token-limited"] !== undefined };
}

const paths = {
	services: "v1/internal/ui/services?brief",
	verdict: "v1/disco/verdict?routes&limit=20",
	servers: "v1/operator/autopilot/state?lost",
} as const;

/** A hidden tab keeps no connection open, but still polls so that its title does not show an old status. */
const hiddenPollMs = 60_000;

async function refreshVerdict(ended: AbortSignal): Promise<void> {
	try {
		const { value, isPartial } = await readVerdict(ended);
		liveVerdict.value = { value, isPartial, failure: undefined, readAt: new Date() };
	} catch (error) {
		if (!ended.aborted) liveVerdict.value = { ...liveVerdict.peek(), failure: toFailure(error, new Date()) };
	}
}

/**
 * Keeps the signals in this file current. Give it a `key`, so that it restarts when the token or datacenter changes.
 */
export function StatusLoader() {
	const live = useLiveList<BriefServiceSummary>(paths.services, ({ Name }) => Name).value;
	const polledVerdict = usePolled(readVerdict, verdictPollMs);
	const servers = usePolled((ended) => fetchJson<AutopilotState>(paths.servers, ended));

	useShared(liveServices, live);
	useShared(liveVerdict, polledVerdict);
	useShared(liveServers, servers);
	useShared(interruption, live.failure);

	useLayoutEffect(() => {
		const rate = sumTraffic(routes.peek()).RequestsPerSecond;
		rates.value = polledVerdict.value === undefined ? [] : [...rates.peek(), rate].slice(-ratesMax);
	}, [polledVerdict.value]);

	useEffect(() => {
		if (isVisible.value) return;
		const ended = new AbortController();
		const timer = setInterval(() => void refreshVerdict(ended.signal), hiddenPollMs);
		return () => {
			clearInterval(timer);
			ended.abort();
		};
	}, [isVisible.value]);

	return null;
}

function useShared<T>(shared: Signal<T>, value: T): void {
	useLayoutEffect(() => {
		shared.value = value;
	}, [value]);
}
