import type { AgentTokens, LocalAgent, LocalCheck, LocalService } from "../../local/index.ts";
import type { Permission, PermissionsSource } from "../../security/policy/index.ts";

/**
 * Checks whether the tokens of this agent's registrations may write them. The results are ignored: the point is that
 * each check records any access that has no matching rule. Otherwise a denial would not show up until a registration
 * changes, which can take days.
 */
export async function recordRegistrationUses(
	local: Pick<LocalAgent, "services" | "checks">,
	parts: {
		readonly permissions: PermissionsSource;
		readonly tokens: Pick<AgentTokens, "forRequests" | "forFileRegistrations">;
		readonly nodeName: string;
	},
): Promise<void> {
	const { permissions, tokens, nodeName } = parts;
	const neededBySecret = new Map<string, Map<string, Permission>>();

	function add({ token, source }: LocalService | LocalCheck, resource: "service" | "node", name: string): void {
		const secret = token || (source === "file" ? tokens.forFileRegistrations() : tokens.forRequests());
		const needed = neededBySecret.get(secret) ?? new Map<string, Permission>();
		neededBySecret.set(secret, needed.set(`${resource} ${name}`, { resource, access: "write" }));
	}

	for (const service of local.services().values()) add(service, "service", service.content.service);
	for (const check of local.checks().values()) {
		const service = local.services().get(check.current.serviceId);
		if (service === undefined) add(check, "node", nodeName);
		else add(check, "service", service.content.service);
	}

	for (const [secret, needed] of neededBySecret) {
		const { permissions: found } = await permissions.permissionsOf(secret);
		for (const [key, permission] of needed) found.allows(permission, key.slice(key.indexOf(" ") + 1));
	}
}
