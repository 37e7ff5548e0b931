/** A named set of rules. */
export interface AclPolicy {
	readonly ID: string;
	readonly Name: string;
	readonly Description: string;
	/** HCL or JSON. Omitted in list responses. */
	readonly Rules?: string;
	/** The datacenters in which the policy applies. Null or missing means all of them. */
	readonly Datacenters?: readonly string[] | null;
	readonly Hash: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** Refers to a policy or role. Requests need only one of the fields; responses have both. */
export interface AclLink {
	readonly ID?: string;
	readonly Name?: string;
}

/** Permissions that a service needs to register itself and to find other services. */
export interface AclServiceIdentity {
	readonly ServiceName: string;
	readonly Datacenters?: readonly string[];
}

/** Permissions that an agent needs to register its node. */
export interface AclNodeIdentity {
	readonly NodeName: string;
	readonly Datacenter: string;
}

/** Refers to a built-in set of rules, such as `builtin/dns`. Available in Consul since 1.17. */
export interface AclTemplatedPolicyLink {
	readonly TemplateName: string;
	readonly TemplateVariables?: AclTemplateVariables;
	readonly Datacenters?: readonly string[];
}

/** The values that a templated policy needs. */
export interface AclTemplateVariables {
	/** The name of the service or node. */
	readonly Name?: string;
}

/** A policy whose rules are built in. */
export interface AclTemplatedPolicy {
	readonly TemplateName: string;
	/** JSON schema of the variables; empty if there are none. */
	readonly Schema: string;
	/** The rules, with `{{.Name}}` for the variable. */
	readonly Template: string;
	readonly Description?: string;
}

/** The permissions of a token or role. */
export interface AclGrants {
	readonly Policies?: readonly AclLink[];
	readonly ServiceIdentities?: readonly AclServiceIdentity[];
	readonly NodeIdentities?: readonly AclNodeIdentity[];
	readonly TemplatedPolicies?: readonly AclTemplatedPolicyLink[];
}

/** A set of permissions that several tokens share. */
export interface AclRole extends AclGrants {
	readonly ID: string;
	readonly Name: string;
	readonly Description: string;
	readonly Hash: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

export interface AclToken extends AclGrants {
	/** The token's public ID. */
	readonly AccessorID: string;
	/** The secret that requests send. */
	readonly SecretID: string;
	/** Available in Consul since 1.22. */
	readonly Name?: string;
	readonly Description: string;
	readonly Roles?: readonly AclLink[];
	/** Whether the token is valid only in this datacenter. */
	readonly Local: boolean;
	/** The auth method that created the token. */
	readonly AuthMethod?: string;
	/** When the token expires, in RFC 3339 format. Absent if it never expires. */
	readonly ExpirationTime?: string;
	readonly CreateTime: string;
	readonly Hash: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
	/** This field and the following ones are present only if the request specified `expanded`. */
	readonly ExpandedPolicies?: readonly AclPolicy[];
	readonly ExpandedRoles?: readonly AclRole[];
	readonly AgentACLDefaultPolicy?: string;
	readonly AgentACLDownPolicy?: string;
	readonly ResolvedByAgent?: string;
}

/** Lets callers log in with credentials from another system. */
export interface AclAuthMethod {
	readonly Name: string;
	/** `jwt`, `oidc`, `kubernetes` or `aws-iam`. */
	readonly Type: string;
	readonly DisplayName?: string;
	readonly Description?: string;
	/** A Go duration. */
	readonly MaxTokenTTL?: string;
	readonly TokenLocality?: "local" | "global";
	/** Settings specific to the type. Omitted in list responses. */
	readonly Config?: Readonly<Record<string, unknown>>;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** A rule that grants permissions to the tokens that an auth method creates. */
export interface AclBindingRule {
	readonly ID: string;
	readonly Description: string;
	readonly AuthMethod: string;
	/** An expression over the caller's attributes. An empty expression matches all callers. */
	readonly Selector: string;
	/**
	 * The kind of object that matching tokens get: a service or node identity, a role, a policy or a templated policy.
	 */
	readonly BindType: "service" | "role" | "node" | "policy" | "templated-policy";
	/** The name of that object. It can contain `${...}` with the caller's attributes. */
	readonly BindName: string;
	/** The variables of a templated policy. */
	readonly BindVars?: AclTemplateVariables;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** The status of ACL replication. Times are in RFC 3339 format; the year 1 means never. */
export interface AclReplication {
	readonly Enabled: boolean;
	readonly Running: boolean;
	readonly SourceDatacenter: string;
	readonly ReplicationType: string;
	readonly ReplicatedIndex: number;
	readonly ReplicatedRoleIndex: number;
	readonly ReplicatedTokenIndex: number;
	readonly LastSuccess: string;
	readonly LastError: string;
	readonly LastErrorMessage: string;
}

/** Asks whether a token has a permission. */
export interface AclAuthorizationRequest {
	/** `key`, `service`, `node`, `session`, ... */
	readonly Resource: string;
	readonly Access: "read" | "list" | "write";
	/** The resource's name or prefix. */
	readonly Segment?: string;
}

/** An authorization request together with its result. */
export interface AclAuthorization extends AclAuthorizationRequest {
	readonly Allow: boolean;
}

/**
 * The permissions that a token has used although no rule granted them, and that its policies still do not grant. They
 * show which rules are missing before the default policy is changed to deny.
 */
export interface AclTokenUses {
	readonly AccessorID: string;
	/**
	 * The address of the machine whose programs sent the requests. It is recorded only in the `counted` stage of
	 * `disco cluster secure`.
	 */
	readonly Address?: string;
	readonly Uses: readonly {
		/** A resource and an access level, such as `key:write`. */
		readonly Permission: string;
		// The keys, services or nodes for which the permission was used.
		readonly Names: readonly string[];
		/** Whether more names were used than are listed. `Names` holds the most recent ones. */
		readonly HasMore: boolean;
		/** Seconds since the last use of each name, in the order of `Names`. */
		readonly SecondsAgo: readonly number[];
	}[];
}

/** A rule, with the policy and line in which it appears. */
export interface AclExplainedRule {
	readonly Policy: string;
	readonly Line: number;
	/** The rule as it would be written in a policy. */
	readonly Text: string;
}

/** A permission that a request needs, and why a token does or does not have it. */
export interface AclExplainedNeed {
	/** A resource and an access level, such as `key:write`. */
	readonly Permission: string;
	/** The key, service or node; empty for a resource without names. */
	readonly Name: string;
	readonly Allowed: boolean;
	/** The rule that decided, or null if the default policy did. */
	readonly Rule: AclExplainedRule | null;
	/** Rules that match as well but do not apply, with the reason. */
	readonly Overruled: readonly (AclExplainedRule & { readonly Reason: string })[];
	/**
	 * Rules that deny the permission and that no other policy can override. They have to be changed before the request
	 * can be allowed.
	 */
	readonly Blocking: readonly AclExplainedRule[];
	/** The rules that would grant the permission, one per line. */
	readonly Missing: string;
	/** An exact-match rule that was probably meant to be a prefix rule. */
	readonly TooNarrow: AclExplainedRule | null;
}

/** How many entries of a list response the token may see, and how many are hidden from it. */
export interface AclExplainedList {
	readonly Permission: string;
	readonly Shown: number;
	readonly Hidden: number;
	/** Some of the hidden names, only for callers with `acl:read`. */
	readonly HiddenNames?: readonly string[];
}

/** Explains why a token may or may not send a request. */
export interface AclExplanation {
	readonly Allowed: boolean;
	/** The rules of the smallest policy that would grant all needed permissions. */
	readonly Smallest: string;
	/** The decision if no rule matches: `allow` or `deny`. */
	readonly DefaultPolicy: string;
	readonly Needs: readonly AclExplainedNeed[];
	/**
	 * The lists that the response would contain. Absent if permissions were explained rather than a request, or if no
	 * server handled the call.
	 */
	readonly Lists?: readonly AclExplainedList[];
	/**
	 * Set for a request without a token. The explanation then includes only the first denial, and does not reveal whether
	 * entries are hidden.
	 */
	readonly Partial?: boolean;
	/** The error that the request would fail with for a reason other than a missing permission. */
	readonly OtherError?: string;
	/** The token that was explained. */
	readonly Token?: { readonly AccessorID: string; readonly Description: string };
}

/** Specifies what to explain: either a request or a list of permissions. */
export interface AclExplainRequest {
	/** Accessor ID of the token to explain (default: the token of this call). */
	readonly AccessorID?: string;
	/** An HTTP method such as `PUT`, used together with `Path`. */
	readonly Method?: string;
	/** Path and query, such as `/v1/kv/app/color`. */
	readonly Path?: string;
	readonly Body?: string;
	/** The permissions to explain if `Path` is not set. */
	readonly Permissions?: readonly { readonly Permission: string; readonly Name?: string }[];
}
