import type { AgentMember } from "../../protocol/api/index.ts";
import { currentPage } from "../router.ts";
import { settings } from "../settings.ts";
import { useRead } from "./live.ts";
import { fetchJson } from "./request.ts";

/**
 * Reads the gossip members, keyed by name, and rereads them when `refreshKey` changes. Returns undefined while the page
 * shows another datacenter, because an agent knows only the members of its own.
 */
export function useMembers(refreshKey: unknown): ReadonlyMap<string, AgentMember> | undefined {
	return useRead(
		async (signal) => {
			if (currentPage.peek().datacenter !== settings.datacenter) return undefined;
			const { value } = await fetchJson<readonly AgentMember[]>("v1/agent/members", signal);
			return new Map(value.map((member) => [member.Name, member]));
		},
		[refreshKey],
	);
}

/** Returns whether a member is a server. As in Consul, servers have the role `consul`. */
export function isServer(member: AgentMember | undefined): boolean {
	return member?.Tags["role"] === "consul";
}

/**
 * Returns a member's software version: `disco VERSION` or `Consul VERSION`. The `build` tag of a disco member is
 * `API_VERSION:VERSION:disco`. In Consul, the tag begins with Consul's version.
 */
export function describeVersion(member: AgentMember | undefined): string {
	const [apiVersion, discoVersion, name] = member?.Tags["build"]?.split(":") ?? [];
	if (apiVersion === undefined) return "";
	return name === "disco" ? `disco ${discoVersion}` : `Consul ${apiVersion}`;
}
