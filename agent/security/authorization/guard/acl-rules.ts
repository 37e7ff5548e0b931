import { hiddenToken } from "../../../datacenter/index.ts";
import type { AclExpandedToken, AclToken } from "../../../endpoints/index.ts";
import { aclRead, aclWrite, type Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

const reads = { needs: (requester: Requester) => requester.require(aclRead) };
const writes = { needs: (requester: Requester) => requester.require(aclWrite) };

/** The authorization rule for each ACL endpoint. */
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
		shows: (requester, result) =>
			result.value === undefined ? result : { ...result, value: withoutSecret(requester, result.value) },
	},
	ownToken: { open: "the caller already has the token" },
	expandedToken: {
		needs: (requester, accessorId) => {
			// Without an accessor ID, the caller is reading its own token, which needs no permission.
			if (accessorId !== undefined) requester.require(aclRead);
		},
		shows: (requester, result, accessorId) =>
			result.value === undefined || accessorId === undefined
				? result
				: { ...result, value: expandedWithoutSecret(requester, result.value) },
	},
	tokens: {
		...reads,
		shows: (requester, result) => ({ ...result, value: result.value.map((each) => withoutSecret(requester, each)) }),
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

/**
 * Hides the token's secret unless the requester has `acl:write`, with which it could create an equivalent token anyway.
 */
function withoutSecret(requester: Requester, token: AclToken): AclToken {
	return requester.may(aclWrite, "") ? token : { ...token, secretId: hiddenToken };
}

function expandedWithoutSecret(requester: Requester, expanded: AclExpandedToken): AclExpandedToken {
	return { ...expanded, token: withoutSecret(requester, expanded.token) };
}
