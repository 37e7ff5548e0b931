import type { State } from "./health.ts";
import { countOf } from "./situation.ts";
import { capitalized } from "./words.ts";

type States = readonly { readonly state: State }[];

export interface Findings {
	readonly hasNoLeader: boolean;
	readonly lost: readonly unknown[];
	readonly unhealthyServers: number;
	readonly services: States;
	readonly routes: States;
	readonly nodes: States;
	/** Why problems may be missing, as a heading; empty if everything was read. */
	readonly doubt: string;
}

export interface Verdict {
	/** `none` means that the state is not known. */
	readonly state: State;
	readonly heading: string;
	/** The beginning of the tab's title. */
	readonly short: string;
}

/** Names the two worst problems. It reports health only if nothing is hidden or unknown. */
export function verdictOf(findings: Findings): Verdict {
	const { hasNoLeader, lost, unhealthyServers, services, routes, nodes, doubt } = findings;
	if (hasNoLeader) return { state: "critical", heading: "The cluster has no leader", short: "No leader" };
	const all: readonly (readonly [State, number, string, string])[] = [
		["critical", lost.length, "server", "lost"],
		["critical", countOf(services, "critical"), "service", "down"],
		["critical", countOf(routes, "critical"), "route", "down"],
		["critical", countOf(nodes, "critical"), "node", "down"],
		["warning", unhealthyServers, "server", "unhealthy"],
		["warning", countOf(services, "warning"), "service", "degraded"],
		["warning", countOf(routes, "warning"), "route", "degraded"],
		["warning", countOf(nodes, "warning"), "node", "degraded"],
	];
	const found = all.filter(([, number]) => number > 0).slice(0, 2);
	const [worst] = found;
	if (worst === undefined) {
		if (doubt !== "") return { state: "none", heading: doubt, short: "Unknown" };
		return { state: "passing", heading: "Everything is healthy", short: "Healthy" };
	}
	const heading = found.map(([, n, noun, word]) => (n === 1 ? `a ${noun} is ${word}` : `${n} ${noun}s are ${word}`));
	const short = found.map(([, n, noun, word]) =>
		noun === "service" ? `${n} ${word}` : n === 1 ? `${noun} ${word}` : `${n} ${noun}s ${word}`,
	);
	return { state: worst[0], heading: capitalized(heading.join(", and ")), short: capitalized(short.join(", ")) };
}
