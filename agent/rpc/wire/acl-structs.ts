import {
	bool,
	bytes,
	type Infer,
	i64,
	list,
	nullable,
	omitEmpty,
	recordOf,
	string,
	struct,
} from "../../../lib/msgpack/index.ts";
import {
	authMethodMsgpack,
	bindingRuleMsgpack,
	policyMsgpack,
	roleMsgpack,
	tokenMsgpack,
} from "../../structs/index.ts";
import { queryMeta, queryOptions } from "./common.ts";

// The MessagePack codecs for the requests and replies of the ACL RPC methods. Field names and their order match
// Consul's. Fields that only newer versions of Consul have are omitted if they are empty.

/** Requests */

export const bootstrapRequest = struct({
	BootstrapSecret: omitEmpty(string),
	Datacenter: string,
	...queryOptions,
});

export const tokenGetRequest = struct({
	TokenID: string,
	/** `secret` or `accessor`. */
	TokenIDType: string,
	Expanded: bool,
	Datacenter: string,
	...queryOptions,
});

export const tokenListRequest = struct({
	IncludeLocal: bool,
	IncludeGlobal: bool,
	Policy: string,
	Role: string,
	AuthMethod: string,
	ServiceName: omitEmpty(string),
	Datacenter: string,
	...queryOptions,
});

export const tokenSetRequest = struct({ ACLToken: tokenMsgpack, Create: bool, Datacenter: string, Token: string });
export const tokenDeleteRequest = struct({ TokenID: string, Datacenter: string, Token: string });
export const tokenBatchRequest = struct({ AccessorIDs: list(string), Datacenter: string, ...queryOptions });

export const policyGetRequest = struct({ PolicyID: string, PolicyName: string, Datacenter: string, ...queryOptions });
export const policySetRequest = struct({ Policy: policyMsgpack, Datacenter: string, Token: string });
export const policyDeleteRequest = struct({ PolicyID: string, Datacenter: string, Token: string });
export const policyBatchRequest = struct({ PolicyIDs: list(string), Datacenter: string, ...queryOptions });

export const roleGetRequest = struct({ RoleID: string, RoleName: string, Datacenter: string, ...queryOptions });
export const roleListRequest = struct({ Policy: string, Datacenter: string, ...queryOptions });
export const roleSetRequest = struct({ Role: roleMsgpack, Datacenter: string, Token: string });
export const roleDeleteRequest = struct({ RoleID: string, Datacenter: string, Token: string });
export const roleBatchRequest = struct({ RoleIDs: list(string), Datacenter: string, ...queryOptions });

export const authMethodGetRequest = struct({ AuthMethodName: string, Datacenter: string, ...queryOptions });
export const authMethodSetRequest = struct({ AuthMethod: authMethodMsgpack, Datacenter: string, Token: string });
export const authMethodDeleteRequest = struct({ AuthMethodName: string, Datacenter: string, Token: string });

export const bindingRuleGetRequest = struct({ BindingRuleID: string, Datacenter: string, ...queryOptions });
export const bindingRuleListRequest = struct({ AuthMethod: string, Datacenter: string, ...queryOptions });
export const bindingRuleSetRequest = struct({ BindingRule: bindingRuleMsgpack, Datacenter: string, Token: string });
export const bindingRuleDeleteRequest = struct({ BindingRuleID: string, Datacenter: string, Token: string });

export const loginRequest = struct({
	Auth: nullable(struct({ AuthMethod: string, BearerToken: string, Meta: recordOf(string) })),
	Datacenter: string,
	Token: string,
});
export const logoutRequest = struct({ Datacenter: string, Token: string });

const authorization = { Resource: string, Segment: string, Access: string };
export const authorizeRequest = struct({
	Datacenter: string,
	Requests: list(struct(authorization)),
	...queryOptions,
});
export const authorizeReply = list(struct({ ...authorization, Allow: bool }));

/** Replies */

export const tokenResponse = struct({
	Token: nullable(tokenMsgpack),
	Redacted: bool,
	SourceDatacenter: string,
	ExpandedPolicies: list(policyMsgpack),
	ExpandedRoles: list(roleMsgpack),
	AgentACLDefaultPolicy: string,
	AgentACLDownPolicy: string,
	...queryMeta,
});
export const tokenListResponse = struct({ Tokens: list(tokenMsgpack), ...queryMeta });
export const tokenBatchResponse = struct({ Tokens: list(tokenMsgpack), Redacted: bool, Removed: bool, ...queryMeta });
export const policyResponse = struct({ Policy: nullable(policyMsgpack), ...queryMeta });
export const policyListResponse = struct({ Policies: list(policyMsgpack), ...queryMeta });
export const roleResponse = struct({ Role: nullable(roleMsgpack), ...queryMeta });
export const roleListResponse = struct({ Roles: list(roleMsgpack), ...queryMeta });
export const authMethodResponse = struct({ AuthMethod: nullable(authMethodMsgpack), ...queryMeta });
export const authMethodListResponse = struct({ AuthMethods: list(authMethodMsgpack), ...queryMeta });
export const bindingRuleResponse = struct({ BindingRule: nullable(bindingRuleMsgpack), ...queryMeta });
export const bindingRuleListResponse = struct({ BindingRules: list(bindingRuleMsgpack), ...queryMeta });

/** The permissions that tokens have used without a matching rule. This message exists only in disco. */
const tokenUses = list(
	struct({
		AccessorID: string,
		Address: string,
		Uses: list(struct({ Permission: string, Names: list(string), HasMore: bool, Ages: list(i64) })),
	}),
);
export type WireTokenUses = Infer<typeof tokenUses>;
export const reportUsesRequest = struct({ Datacenter: string, Uses: tokenUses, Token: string });
export const usesResponse = struct({ Uses: tokenUses, ...queryMeta });

/** `Question` and `Explanation` are the JSON request and response bodies of `POST /v1/acl/explain`. */
export const explainRequest = struct({ Node: string, Question: string, Token: string });
export const explainResponse = struct({ Explanation: string });

export const replicationStatus = struct({
	Enabled: bool,
	Running: bool,
	SourceDatacenter: string,
	ReplicationType: string,
	ReplicatedIndex: i64,
	ReplicatedRoleIndex: i64,
	ReplicatedTokenIndex: i64,
	LastSuccess: bytes,
	LastError: bytes,
	LastErrorMessage: string,
});
