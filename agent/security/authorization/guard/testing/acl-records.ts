import { type AclTokenContent, StateStore } from "../../../../state/index.ts";

/** Returns the ACL tables of a new state store. */
export function newAclTables() {
	return new StateStore({ wakeSlices: (slice) => slice(), hashSecret: (secret) => `#${secret}` }).acl;
}

/** Returns a token whose secret is `secret-` followed by its accessor ID. */
export function token(accessorId: string, fields: Partial<AclTokenContent> = {}): AclTokenContent {
	return {
		accessorId,
		secretId: `secret-${accessorId}`,
		name: "",
		description: "",
		policies: [],
		roles: [],
		serviceIdentities: [],
		nodeIdentities: [],
		templatedPolicies: [],
		local: false,
		authMethod: "",
		createdMs: 0,
		...fields,
	};
}
