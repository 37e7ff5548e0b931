import { inSlices } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { AclExpandedToken } from "../../../endpoints/index.ts";
import {
	type Access,
	namedResources,
	PermissionsCache,
	type Resource,
	wholeResources,
} from "../../../security/policy/index.ts";

interface Question {
	readonly Resource: string;
	/** The name that the permission is for. */
	readonly Segment: string;
	readonly Access: string;
}

const accesses: readonly string[] = ["read", "list", "write"] satisfies readonly Access[];
const resources: readonly string[] = [...namedResources, ...wholeResources];

/** Answers for each question whether a token has the permission. Fails for unknown resources and accesses, as in Consul. */
export async function authorizations(
	{ policies, defaultPolicy }: AclExpandedToken,
	datacenter: string,
	questions: readonly Question[],
): Promise<readonly (Question & { readonly Allow: boolean })[]> {
	const cache = new PermissionsCache({
		datacenter,
		defaultPolicy: defaultPolicy === "allow" ? "allow" : "deny",
		countMax: policies.length + 1,
	});
	// Policies of identities and templates are already among the token's.
	const granted = { policies, serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
	const permissions = await inSlices(cache.permissionsInSteps(granted), nodeClock);
	return questions.map(({ Resource: resource, Segment, Access: access }) => {
		if (!resources.includes(resource)) {
			throw new DiscoError("ACL_INVALID", `Invalid ACL resource requested: ${JSON.stringify(resource)}`);
		}
		if (!accesses.includes(access)) {
			throw new DiscoError("ACL_INVALID", `Invalid access level for ${resource} resource: ${access}`);
		}
		const permission = { resource: resource as Resource, access: access as Access };
		return { Resource: resource, Segment, Access: access, Allow: permissions.allows(permission, Segment) };
	});
}
