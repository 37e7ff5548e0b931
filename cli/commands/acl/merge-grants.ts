import type { AclGrants, AclLink } from "../../../client/index.ts";

/** The permissions of a token or role. Only tokens have `Roles`. */
export type Grants = AclGrants & { readonly Roles?: readonly AclLink[] };

const kinds = ["Policies", "Roles", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies"] as const;
export type GrantKind = (typeof kinds)[number];

/**
 * Returns the permissions of a token after an update. `given` replaces the current permissions of the same kind, unless
 * `isAddedTo` returns true for that kind. `more` is always added. `keepsOthers` decides whether kinds that were not
 * given are kept.
 */
export function updateGrants(
	current: Grants,
	{ given, more }: { readonly given: Grants; readonly more: Grants },
	{ isAddedTo, keepsOthers }: { readonly isAddedTo: (kind: GrantKind) => boolean; readonly keepsOthers: boolean },
): Grants {
	const isKept = (kind: GrantKind) =>
		isAddedTo(kind) || (given[kind] === undefined && (keepsOthers || more[kind] !== undefined));
	const kept = Object.fromEntries(kinds.filter(isKept).map((kind) => [kind, current[kind]]));
	return mergeGrants(mergeGrants(kept, given), more);
}

/** Adds permissions to those that a token or role already has, without creating duplicates. */
export function mergeGrants(current: Grants, more: Grants): Grants {
	const grants: Grants = {
		Policies: union(current.Policies, more.Policies, isSameLink),
		Roles: union(current.Roles, more.Roles, isSameLink),
		// A new service identity replaces the existing one for the same service, so that its datacenters can be changed.
		ServiceIdentities: union(
			current.ServiceIdentities?.filter(
				({ ServiceName: name }) => !(more.ServiceIdentities ?? []).some((each) => each.ServiceName === name),
			),
			more.ServiceIdentities,
			() => false,
		),
		NodeIdentities: union(
			current.NodeIdentities,
			more.NodeIdentities,
			(a, b) => a.NodeName === b.NodeName && a.Datacenter === b.Datacenter,
		),
		TemplatedPolicies: union(
			current.TemplatedPolicies,
			more.TemplatedPolicies,
			(a, b) => a.TemplateName === b.TemplateName && a.TemplateVariables?.Name === b.TemplateVariables?.Name,
		),
	};

	return Object.fromEntries(Object.entries(grants).filter(([, items]) => items.length > 0));
}

function union<Item>(
	current: readonly Item[] = [],
	more: readonly Item[] = [],
	isSame: (a: Item, b: Item) => boolean,
): readonly Item[] {
	return [...current, ...more.filter((item) => !current.some((each) => isSame(each, item)))];
}

/** Compares two links. A link from the command line has either an ID or a name, not both. */
function isSameLink(current: AclLink, given: AclLink): boolean {
	return given.ID === undefined ? current.Name === given.Name : current.ID === given.ID;
}
