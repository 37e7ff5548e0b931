import type { AclGrants, AclLink } from "../../../client/index.ts";

/** The rights of a token. Those of a role have no roles. */
export type Grants = AclGrants & { readonly Roles?: readonly AclLink[] };

const kinds = ["Policies", "Roles", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies"] as const;
export type GrantKind = (typeof kinds)[number];

/**
 * Returns the rights of a token after a change. `given` replaces the present rights of the same kind, unless `isAddedTo` returns true for
 * it, and `more` is always added. `keepsOthers` says what happens to kinds that were not given.
 */
export function changed(
	present: Grants,
	{ given, more }: { readonly given: Grants; readonly more: Grants },
	{ isAddedTo, keepsOthers }: { readonly isAddedTo: (kind: GrantKind) => boolean; readonly keepsOthers: boolean },
): Grants {
	const isKept = (kind: GrantKind) =>
		isAddedTo(kind) || (given[kind] === undefined && (keepsOthers || more[kind] !== undefined));
	const kept = Object.fromEntries(kinds.filter(isKept).map((kind) => [kind, present[kind]]));
	return added(added(kept, given), more);
}

/** Adds rights to those that a token or role has. Rights that it already has are not repeated. */
export function added(present: Grants, more: Grants): Grants {
	const grants: Grants = {
		Policies: joined(present.Policies, more.Policies, isSameLink),
		Roles: joined(present.Roles, more.Roles, isSameLink),
		// A service identity replaces the one of the same service, so that its datacenters can be changed.
		ServiceIdentities: joined(
			present.ServiceIdentities?.filter(
				({ ServiceName: name }) => !(more.ServiceIdentities ?? []).some((each) => each.ServiceName === name),
			),
			more.ServiceIdentities,
			() => false,
		),
		NodeIdentities: joined(
			present.NodeIdentities,
			more.NodeIdentities,
			(a, b) => a.NodeName === b.NodeName && a.Datacenter === b.Datacenter,
		),
		TemplatedPolicies: joined(
			present.TemplatedPolicies,
			more.TemplatedPolicies,
			(a, b) => a.TemplateName === b.TemplateName && a.TemplateVariables?.Name === b.TemplateVariables?.Name,
		),
	};
	return Object.fromEntries(Object.entries(grants).filter(([, items]) => items.length > 0));
}

function joined<Item>(
	present: readonly Item[] = [],
	more: readonly Item[] = [],
	isSame: (a: Item, b: Item) => boolean,
): readonly Item[] {
	return [...present, ...more.filter((item) => !present.some((each) => isSame(each, item)))];
}

/** Links from options have only an ID or a name. */
function isSameLink(present: AclLink, given: AclLink): boolean {
	return given.ID === undefined ? present.Name === given.Name : present.ID === given.ID;
}
