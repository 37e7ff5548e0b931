import type { AgentMember } from "../../../lib/api/index.ts";
import { place } from "../router.ts";
import { settings } from "../settings.ts";
import { useRead } from "./live.ts";
import { ask } from "./request.ts";

/**
 * Reads the members, keyed by name, and rereads them when `version` changes. An agent knows only the members of its own
 * datacenter.
 */
export function useMembers(version: unknown): ReadonlyMap<string, AgentMember> | undefined {
	return useRead(
		async (signal) => {
			if (place.peek().datacenter !== settings.datacenter) return undefined;
			const { value } = await ask<readonly AgentMember[]>("v1/agent/members", signal);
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
export function programOf(member: AgentMember | undefined): string {
	const [api, own, name] = member?.Tags["build"]?.split(":") ?? [];
	if (api === undefined) return "";
	return [own, name].includes("disco") ? `disco ${name === undefined ? "0.1.0" : own}` : `Consul ${api}`;
}
