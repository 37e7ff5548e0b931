import { inSlices } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { AclExpandedToken } from "../../../endpoints/index.ts";
import {
	type Access,
	namedResources,
	PermissionsCache,
	type Resource,
	unnamedResources,
} from "../../../security/policy/index.ts";

interface PermissionQuery {
	readonly Resource: string;
	/** The name of the resource, such as a key or a service. */
	readonly Segment: string;
	readonly Access: string;
}

const accessLevels: readonly string[] = ["read", "list", "write"] satisfies readonly Access[];
const resources: readonly string[] = [...namedResources, ...unnamedResources];

/**
 * Checks, for each query, whether the token has the permission. Fails for unknown resources and access levels, as
 * Consul does.
 */
export async function checkPermissions(
	{ policies, defaultPolicy }: AclExpandedToken,
	datacenter: string,
	queries: readonly PermissionQuery[],
): Promise<readonly (PermissionQuery & { readonly Allow: boolean })[]> {
	const cache = new PermissionsCache({
		datacenter,
		defaultPolicy: defaultPolicy === "allow" ? "allow" : "deny",
		countMax: policies.length + 1,
	});

	// The identity and template lists can stay empty, because the expanded token's policies already include the ones
	// generated from them.
	const grants = { policies, serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
	const permissions = await inSlices(cache.permissionsInSteps(grants), nodeClock);

	return queries.map(({ Resource: resource, Segment, Access: access }) => {
		if (!resources.includes(resource)) {
			throw new DiscoError("ACL_INVALID", `Invalid ACL resource requested: ${JSON.stringify(resource)}`);
		}
		if (!accessLevels.includes(access)) {
			throw new DiscoError("ACL_INVALID", `Invalid access level for ${resource} resource: ${access}`);
		}

		const permission = { resource: resource as Resource, access: access as Access };
		return { Resource: resource, Segment, Access: access, Allow: permissions.allows(permission, Segment) };
	});
}
