import type { AgentMember } from "../../../lib/api/index.ts";
import { currentPage } from "../router.ts";
import { settings } from "../settings.ts";
import { useRead } from "./live.ts";
import { fetchJson } from "./request.ts";

/**
 * Reads the members, keyed by name, and rereads them when `version` changes. An agent knows only the members of its own
 * datacenter.
 */
export function useMembers(version: unknown): ReadonlyMap<string, AgentMember> | undefined {
	return useRead(
		async (signal) => {
			if (currentPage.peek().datacenter !== settings.datacenter) return undefined;
			const { value } = await fetchJson<readonly AgentMember[]>("v1/agent/members", signal);
			return new Map(value.map((member) => [member.Name, member]));
		},
		[version],
	);
}

export function isServer(member: AgentMember | undefined): boolean {
	return member?.Tags["role"] === "consul";
}

/**
 * Returns a member's software version: `disco 0.3.0` or `Consul 1.14.4`. disco's `build` tag begins with the API
 * version that it implements.
 */
export function describeVersion(member: AgentMember | undefined): string {
	const [apiVersion, discoVersion, name] = member?.Tags["build"]?.split(":") ?? [];
	if (apiVersion === undefined) return "";
	return [discoVersion, name].includes("disco")
		? `disco ${name === undefined ? "0.1.0" : discoVersion}`
		: `Consul ${apiVersion}`;
}
