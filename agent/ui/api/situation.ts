import { computed, type Signal, signal } from "@preact/signals";
import { useEffect, useLayoutEffect } from "preact/hooks";
import type { AutopilotState, BriefServiceSummary, RouteTraffic, Tool } from "../../../lib/api/index.ts";
import { balancersOf, mergeRoutes } from "../../../lib/routes/merge.ts";
import { lostOf, routesOf, servicesOf } from "../situation.ts";
import type { Findings } from "../verdict.ts";
import { usePolled } from "./consumers.ts";
import { failureOf, interruption, isVisible, type Live, unread } from "./live.ts";
import { useLiveList } from "./live-list.ts";
import { ask } from "./request.ts";
import { isAnonymous } from "./token.ts";

// The data that every page needs for the navigation, the alarm and the tab's title. It is read once for all pages.

export const liveServices = signal<Live<readonly BriefServiceSummary[]>>(unread);
export const liveServers = signal<Live<AutopilotState>>(unread);
export const liveTools = signal<Live<readonly Tool[]>>(unread);

export const lost = computed(() => lostOf(liveServers.value.value));
export const services = computed(() => servicesOf(liveServices.value.value ?? [], lost.value));
export const balancers = computed(() => balancersOf(liveTools.value.value ?? []));
const merged = computed(() => mergeRoutes(balancers.value));
export const routes = computed(() => routesOf(merged.value, services.value));

/** The requests per second of the latest readings, oldest first. */
export const rates = signal<readonly number[]>([]);
const ratesMax = 24;

export type Rates = Pick<RouteTraffic, "RequestsPerSecond" | "ErrorsPerSecond">;

export function trafficOf(all: readonly { readonly route: { readonly Traffic: Rates } }[]): Rates {
	const sum = (field: keyof Rates) => all.reduce((total, { route }) => total + route.Traffic[field], 0);
	return { RequestsPerSecond: sum("RequestsPerSecond"), ErrorsPerSecond: sum("ErrorsPerSecond") };
}

/** The findings without the nodes, which only the Overview reads. */
export const findings = computed((): Findings => {
	const all = [liveServices.value, liveServers.value, liveTools.value];
	const servers = Object.values(liveServers.value.value?.Servers ?? {});
	return {
		hasNoLeader: /no cluster leader/i.test(liveServers.value.failure?.message ?? ""),
		lost: lost.value,
		unhealthyServers: servers.filter(({ Healthy, NodeStatus }) => !Healthy && NodeStatus !== "failed").length,
		services: services.value,
		routes: routes.value,
		nodes: [],
		doubt: doubtOf(all),
	};
});

/** Returns why these readings cannot show that everything is healthy, or an empty text. */
export function doubtOf(all: readonly Live<unknown>[]): string {
	if (all.some(({ failure }) => failure !== undefined && failure.status !== 403)) return "The state is unknown";
	if (isAnonymous()) return "Log in to see the whole state";
	if (all.some(({ isPartial, failure }) => isPartial || failure !== undefined))
		return "This token sees only a part of the state";
	return all.some(({ value }) => value === undefined) ? "Overview" : "";
}

const paths = {
	services: "v1/internal/ui/services?brief",
	tools: "v1/disco/tools",
	servers: "v1/operator/autopilot/state?lost",
} as const;

/** A hidden tab keeps no connection open, but its title must not show an old verdict. */
const hiddenPollMs = 60_000;

async function readInto<T>(live: Signal<Live<T>>, path: string, ended: AbortSignal): Promise<void> {
	try {
		const { value, isPartial } = await ask<T>(path, ended);
		live.value = { value, isPartial, failure: undefined, readAt: new Date() };
	} catch (error) {
		if (!ended.aborted) live.value = { ...live.peek(), failure: failureOf(error, new Date()) };
	}
}

/** Keeps the signals current. Give it a `key`, so that it starts again with another token or datacenter. */
export function Situation() {
	const live = useLiveList<BriefServiceSummary>(paths.services, ({ Name }) => Name).value;
	const tools = usePolled((ended) => ask<readonly Tool[]>(paths.tools, ended));
	const servers = usePolled((ended) => ask<AutopilotState>(paths.servers, ended));
	useShared(liveServices, live);
	useShared(liveTools, tools);
	useShared(liveServers, servers);
	useShared(interruption, live.failure);
	useLayoutEffect(() => {
		const rate = trafficOf(routes.peek()).RequestsPerSecond;
		rates.value = tools.value === undefined ? [] : [...rates.peek(), rate].slice(-ratesMax);
	}, [tools.value]);
	useEffect(() => {
		if (isVisible.value) return;
		const ended = new AbortController();
		const timer = setInterval(() => {
			void readInto(liveServices, paths.services, ended.signal);
			void readInto(liveTools, paths.tools, ended.signal);
			void readInto(liveServers, paths.servers, ended.signal);
		}, hiddenPollMs);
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
