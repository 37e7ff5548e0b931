import { hiddenToken } from "../../../datacenter/index.ts";
import type { AclExpandedToken, AclToken } from "../../../endpoints/index.ts";
import { aclRead, aclWrite, type Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

const reads = { needs: (by: Requester) => by.require(aclRead) };
const writes = { needs: (by: Requester) => by.require(aclWrite) };

export const aclRules: FamilyRules<"acl"> = {
	bootstrap: { open: "it creates the first token, and works only once" },
	replication: { open: "monitoring reads it without a token, as in Consul" },
	policy: reads,
	policies: reads,
	setPolicy: writes,
	deletePolicy: writes,
	role: reads,
	roles: reads,
	setRole: writes,
	deleteRole: writes,
	token: {
		...reads,
		shows: (by, result) =>
			result.value === undefined ? result : { ...result, value: withoutSecret(by, result.value) },
	},
	ownToken: { open: "the caller already has the token" },
	expandedToken: {
		needs: (by, accessorId) => {
			if (accessorId !== undefined) by.require(aclRead);
		},
		shows: (by, result, accessorId) =>
			result.value === undefined || accessorId === undefined
				? result
				: { ...result, value: expandedWithoutSecret(by, result.value) },
	},
	tokens: {
		...reads,
		shows: (by, result) => ({ ...result, value: result.value.map((each) => withoutSecret(by, each)) }),
	},
	setToken: writes,
	cloneToken: writes,
	deleteToken: writes,
	authMethod: reads,
	authMethods: reads,
	setAuthMethod: writes,
	deleteAuthMethod: writes,
	bindingRule: reads,
	bindingRules: reads,
	setBindingRule: writes,
	deleteBindingRule: writes,
	login: { open: "the caller does not have a token yet" },
	logout: { open: "it deletes only the caller's own token" },
	reportUses: { open: "it only affects suggestions, as does any request that relies on the default policy" },
	uses: reads,
};

/** Hides the secret unless the requester could create tokens anyway. */
function withoutSecret(by: Requester, token: AclToken): AclToken {
	return by.may(aclWrite, "") ? token : { ...token, secretId: hiddenToken };
}

function expandedWithoutSecret(by: Requester, expanded: AclExpandedToken): AclExpandedToken {
	return { ...expanded, token: withoutSecret(by, expanded.token) };
}
