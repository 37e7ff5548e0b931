import type { AclGrants, AclLink } from "../../../client/index.ts";

/** The permissions of a token or role. Only tokens have `Roles`. */
export type Grants = AclGrants & { readonly Roles?: readonly AclLink[] };

const kinds = ["Policies", "Roles", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies"] as const;
export type GrantKind = (typeof kinds)[number];

/**
 * Computes a token's permissions after `acl token update`. Each kind of permission (policies, roles and so on) is
 * handled separately:
 *
 * - `specified` (from options such as `-policy-name`) replaces the current permissions of its kind. If `shouldMerge`
 *   returns true for the kind, it is added to them instead.
 * - `appended` (from options such as `-append-policy-name`) is always added.
 * - A kind that appears in neither is kept only if `keepsUnmentioned` is set or `shouldMerge` returns true.
 */
export function updateGrants(
	current: Grants,
	{ specified, appended }: { readonly specified: Grants; readonly appended: Grants },
	{
		shouldMerge,
		keepsUnmentioned,
	}: { readonly shouldMerge: (kind: GrantKind) => boolean; readonly keepsUnmentioned: boolean },
): Grants {
	const keepsCurrent = (kind: GrantKind) => {
		if (shouldMerge(kind)) return true;
		if (specified[kind] !== undefined) return false;
		return keepsUnmentioned || appended[kind] !== undefined;
	};

	const kept = Object.fromEntries(kinds.filter(keepsCurrent).map((kind) => [kind, current[kind]]));
	return mergeGrants(mergeGrants(kept, specified), appended);
}

/** Adds permissions to those that a token or role already has, without creating duplicates. */
export function mergeGrants(current: Grants, appended: Grants): Grants {
	const grants: Grants = {
		Policies: union(current.Policies, appended.Policies, isSameLink),
		Roles: union(current.Roles, appended.Roles, isSameLink),
		// A new service identity replaces the existing one for the same service, so that its datacenters can be changed.
		ServiceIdentities: union(
			current.ServiceIdentities?.filter(
				({ ServiceName: name }) => !(appended.ServiceIdentities ?? []).some((each) => each.ServiceName === name),
			),
			appended.ServiceIdentities,
			() => false,
		),
		NodeIdentities: union(
			current.NodeIdentities,
			appended.NodeIdentities,
			(a, b) => a.NodeName === b.NodeName && a.Datacenter === b.Datacenter,
		),
		TemplatedPolicies: union(
			current.TemplatedPolicies,
			appended.TemplatedPolicies,
			(a, b) => a.TemplateName === b.TemplateName && a.TemplateVariables?.Name === b.TemplateVariables?.Name,
		),
	};

	return Object.fromEntries(Object.entries(grants).filter(([, items]) => items.length > 0));
}

function union<Item>(
	current: readonly Item[] = [],
	appended: readonly Item[] = [],
	isSame: (a: Item, b: Item) => boolean,
): readonly Item[] {
	return [...current, ...appended.filter((item) => !current.some((each) => isSame(each, item)))];
}

/**
 * Returns whether two links refer to the same policy or role. A link from the command line has either an ID or a name,
 * so whichever it has is compared.
 */
function isSameLink(current: AclLink, specified: AclLink): boolean {
	return specified.ID === undefined ? current.Name === specified.Name : current.ID === specified.ID;
}
