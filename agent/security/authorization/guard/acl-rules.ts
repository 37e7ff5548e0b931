import { hiddenToken } from "../../../datacenter/index.ts";
import type { AclExpandedToken, AclToken } from "../../../endpoints/index.ts";
import { aclRead, aclWrite, type Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

const requiresAclRead = { authorize: (requester: Requester) => requester.require(aclRead) };
const requiresAclWrite = { authorize: (requester: Requester) => requester.require(aclWrite) };

/** The authorization rule for each ACL endpoint. */
export const aclRules: FamilyRules<"acl"> = {
	bootstrap: { exemptBecause: "it creates the first token, and works only once" },
	replication: { exemptBecause: "monitoring reads it without a token, as in Consul" },
	policy: requiresAclRead,
	policies: requiresAclRead,
	setPolicy: requiresAclWrite,
	deletePolicy: requiresAclWrite,
	role: requiresAclRead,
	roles: requiresAclRead,
	setRole: requiresAclWrite,
	deleteRole: requiresAclWrite,
	token: {
		...requiresAclRead,
		redact: (requester, result) =>
			result.value === undefined ? result : { ...result, value: withoutSecret(requester, result.value) },
	},
	ownToken: { exemptBecause: "the caller already has the token" },
	expandedToken: {
		authorize: (requester, accessorId) => {
			// Without an accessor ID, the caller is reading its own token, which needs no permission.
			if (accessorId !== undefined) requester.require(aclRead);
		},
		redact: (requester, result, accessorId) =>
			result.value === undefined || accessorId === undefined
				? result
				: { ...result, value: expandedWithoutSecret(requester, result.value) },
	},
	tokens: {
		...requiresAclRead,
		redact: (requester, result) => ({ ...result, value: result.value.map((each) => withoutSecret(requester, each)) }),
	},
	setToken: requiresAclWrite,
	cloneToken: requiresAclWrite,
	deleteToken: requiresAclWrite,
	authMethod: requiresAclRead,
	authMethods: requiresAclRead,
	setAuthMethod: requiresAclWrite,
	deleteAuthMethod: requiresAclWrite,
	bindingRule: requiresAclRead,
	bindingRules: requiresAclRead,
	setBindingRule: requiresAclWrite,
	deleteBindingRule: requiresAclWrite,
	login: { exemptBecause: "the caller does not have a token yet" },
	logout: { exemptBecause: "it deletes only the caller's own token" },
	reportUses: { exemptBecause: "it only affects suggestions, as does any request that relies on the default policy" },
	uses: requiresAclRead,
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
