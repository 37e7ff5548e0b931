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

/** Adds permissions to those that a token or role already has, without creating duplicates. */
export function added(present: Grants, more: Grants): Grants {
	const grants: Grants = {
		Policies: joined(present.Policies, more.Policies, isSameLink),
		Roles: joined(present.Roles, more.Roles, isSameLink),
		// A new service identity replaces the existing one for the same service, so that its datacenters can be changed.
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

/** Compares two links. A link from the command line has either an ID or a name, not both. */
function isSameLink(present: AclLink, given: AclLink): boolean {
	return given.ID === undefined ? present.Name === given.Name : present.ID === given.ID;
}
