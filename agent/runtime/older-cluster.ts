import type { Clock } from "../../lib/env/index.ts";
import type { AgentMemberRecord } from "../local/index.ts";

/** The oldest release whose agents can share a cluster with this one. */
const oldestPeerVersion = "0.10.0";

/** The members of a join arrive one by one, so the first server is judged together with those that follow it. */
const settleMs = 100;

interface Dependencies {
	/** Returns the members of the datacenter, this agent first. */
	readonly members: () => readonly Pick<AgentMemberRecord, "name" | "status" | "tags">[];
	readonly onServersChanged: (listener: () => void) => void;
	/** Called with the reason if this agent must stop. */
	readonly onRefused: (reason: string) => void;
	readonly clock: Clock;
}

/**
 * Refuses a cluster in which every other server is too old for a rolling upgrade. Only the servers that the agent finds
 * first are judged, so that an old server that returns later cannot stop a working cluster. Returns a stop function.
 */
export function refuseOlderCluster({ members, onServersChanged, onRefused, clock }: Dependencies): () => void {
	const listServers = () =>
		members()
			.slice(1)
			.filter(({ status, tags }) => status === "alive" && tags["role"] === "consul");

	function judge(): void {
		const servers = listServers();
		if (servers.length === 0 || !servers.every(({ tags }) => isTooOld(tags["build"] ?? ""))) return;

		const names = servers.map(({ name }) => name).join(", ");
		onRefused(
			`cannot join the cluster, because its servers (${names}) run a disco that is older than ${oldestPeerVersion}. Upgrade every machine to ${oldestPeerVersion} first, including this one, and keep the data directory`,
		);
	}

	let timer: ReturnType<Clock["after"]> | undefined;
	const look = () => {
		if (timer === undefined && listServers().length > 0) timer = clock.after(settleMs, judge);
	};
	onServersChanged(look);
	look();
	return () => timer?.cancel();
}

/** The `build` tag is `API_VERSION:VERSION:disco`, and the first release omits its version. Consul is never too old. */
function isTooOld(build: string): boolean {
	const version = /:([^:]+):disco$/.exec(build)?.[1] ?? "0";
	return build.endsWith(":disco") && version.localeCompare(oldestPeerVersion, "en", { numeric: true }) < 0;
}
