import type { AgentTokens, LocalAgent, LocalCheck, LocalService } from "../../local/index.ts";
import type { Permission, PermissionsSource } from "../policy/index.ts";

/**
 * Runs the permission check for each service and check that is registered with this agent, and ignores the results. The
 * purpose is the side effect: a permission check records every access that no ACL rule covers, for `disco acl suggest`.
 * Otherwise a missing rule would go unnoticed until the registration is next written, which can take days.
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
	// For each token, the permissions that it needs, keyed by `RESOURCE NAME`.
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
		const { permissions: granted } = await permissions.getPermissions(secret);
		for (const [key, permission] of needed) {
			const name = key.slice(key.indexOf(" ") + 1);
			granted.allows(permission, name);
		}
	}
}
