import type { TokenUses } from "../security/policy/index.ts";
import type {
	AclAuthMethodContent,
	AclAuthMethodRecord,
	AclBindingRuleContent,
	AclBindingRuleRecord,
	AclPolicyContent,
	AclPolicyRecord,
	AclRoleContent,
	AclRoleRecord,
	AclTokenContent,
	AclTokenRecord,
} from "../state/index.ts";
import type { ReadOptions, Result, WriteOptions } from "./options.ts";

/** A policy or role that a token or role refers to. The name is looked up when the response is built. */
export interface AclLink {
	readonly id: string;
	readonly name: string;
}

/** Refers to a policy or role by its ID or its name. */
export type AclReference = { readonly id: string } | { readonly name: string };

/** A role as it appears in responses. Links to deleted policies are left out. */
export interface AclRole extends Omit<AclRoleRecord, "policies"> {
	readonly policies: readonly AclLink[];
}

/**
 * A token as it appears in responses. `secretId` is `<hidden>` for callers without `acl:write`. Links to deleted
 * policies and roles are left out.
 */
export interface AclToken extends Omit<AclTokenRecord, "policies" | "roles"> {
	readonly policies: readonly AclLink[];
	readonly roles: readonly AclLink[];
}

/** A token with everything that determines its permissions, for `?expanded`. */
export interface AclExpandedToken {
	readonly token: AclToken;
	readonly policies: readonly AclPolicyRecord[];
	readonly roles: readonly AclRole[];
	/** The server's settings, which apply to everything that no policy mentions. */
	readonly defaultPolicy: string;
	readonly downPolicy: string;
}

export interface AclPolicyInput extends Omit<AclPolicyContent, "id"> {
	/** Empty for a new policy. */
	readonly id: string;
}

export interface AclRoleInput extends Omit<AclRoleContent, "id" | "policies"> {
	/** Empty for a new role. */
	readonly id: string;
	readonly policies: readonly AclReference[];
}

export interface AclTokenInput
	extends Omit<AclTokenContent, "policies" | "roles" | "authMethod" | "createdMs" | "expiresMs"> {
	/** Empty to let the server choose an ID. */
	readonly accessorId: string;
	/** Empty to let the server choose a secret, or to keep the current one. */
	readonly secretId: string;
	readonly policies: readonly AclReference[];
	readonly roles: readonly AclReference[];
	/** The auth method that the token already has, if any. Only tokens that were created by a login have one. */
	readonly authMethod?: string;
	/**
	 * A new token's expiry, as either a duration (`expiresAfterMs`) or a point in time (`expiresMs`). Both are undefined
	 * if the token never expires.
	 */
	readonly expiresAfterMs?: number;
	readonly expiresMs?: number;
}

/** Filters a list of tokens. An absent field matches every token. */
export interface AclTokenFilter {
	/** ID of a policy. */
	readonly policy?: string | undefined;
	/** ID of a role. */
	readonly role?: string | undefined;
	readonly authMethod?: string | undefined;
	readonly serviceName?: string | undefined;
	readonly includeLocal?: boolean;
	readonly includeGlobal?: boolean;
}

export interface AclReplicationStatus {
	readonly enabled: boolean;
	readonly running: boolean;
	readonly sourceDatacenter: string;
	/** `policies`, `roles` or `tokens`; empty without replication. */
	readonly type: string;
	readonly replicatedIndex: number;
	readonly replicatedRoleIndex: number;
	readonly replicatedTokenIndex: number;
	readonly lastSuccessMs: number | undefined;
	readonly lastErrorMs: number | undefined;
	readonly lastError: string;
}

/**
 * Policies, roles, tokens and logins. Every method fails with `ACL_OFF` while ACLs are off, and with
 * `PERMISSION_DENIED` or `ACL_NOT_FOUND` if the token in the options lacks the permission or is unknown. Invalid input
 * fails with `ACL_INVALID` and the message that Consul sends.
 */
export interface AclEndpoints {
	/**
	 * Creates the first management token. An empty `secretId` lets the server choose one. Fails with `ACL_BOOTSTRAP_DONE`
	 * if ACLs were already bootstrapped, unless the data directory contains a valid `acl-bootstrap-reset` file.
	 */
	bootstrap(secretId: string, options: WriteOptions): Promise<AclToken>;
	replication(options: ReadOptions): Promise<AclReplicationStatus>;

	policy(reference: AclReference, options: ReadOptions): Promise<Result<AclPolicyRecord | undefined>>;
	/** Ordered by name. */
	policies(options: ReadOptions): Promise<Result<readonly AclPolicyRecord[]>>;
	setPolicy(policy: AclPolicyInput, options: WriteOptions): Promise<AclPolicyRecord>;
	deletePolicy(id: string, options: WriteOptions): Promise<void>;

	role(reference: AclReference, options: ReadOptions): Promise<Result<AclRole | undefined>>;
	/**
	 * Returns the roles, ordered by name. With `policy` (an ID), returns only the roles that are linked to that policy.
	 */
	roles(filter: { readonly policy?: string }, options: ReadOptions): Promise<Result<readonly AclRole[]>>;
	setRole(role: AclRoleInput, options: WriteOptions): Promise<AclRole>;
	deleteRole(id: string, options: WriteOptions): Promise<void>;

	token(accessorId: string, options: ReadOptions): Promise<Result<AclToken | undefined>>;
	/** Returns the token whose secret is in the options. Requires no permission. */
	ownToken(options: ReadOptions): Promise<Result<AclToken | undefined>>;
	/** Returns a token with its policies and roles. Without an accessor ID, returns the caller's own token. */
	expandedToken(accessorId: string | undefined, options: ReadOptions): Promise<Result<AclExpandedToken | undefined>>;
	tokens(filter: AclTokenFilter, options: ReadOptions): Promise<Result<readonly AclToken[]>>;
	/** Creates a token if `isNew` is true. Otherwise, updates the token with the given accessor ID, which must exist. */
	setToken(token: AclTokenInput, isNew: boolean, options: WriteOptions): Promise<AclToken>;
	/** Creates a token with the same permissions. */
	cloneToken(accessorId: string, description: string, options: WriteOptions): Promise<AclToken>;
	deleteToken(accessorId: string, options: WriteOptions): Promise<void>;

	authMethod(name: string, options: ReadOptions): Promise<Result<AclAuthMethodRecord | undefined>>;
	authMethods(options: ReadOptions): Promise<Result<readonly AclAuthMethodRecord[]>>;
	setAuthMethod(method: AclAuthMethodContent, options: WriteOptions): Promise<AclAuthMethodRecord>;
	deleteAuthMethod(name: string, options: WriteOptions): Promise<void>;

	bindingRule(id: string, options: ReadOptions): Promise<Result<AclBindingRuleRecord | undefined>>;
	/** Ordered by ID. `authMethod` selects the rules of one auth method. */
	bindingRules(
		filter: { readonly authMethod?: string },
		options: ReadOptions,
	): Promise<Result<readonly AclBindingRuleRecord[]>>;
	/** Creates a rule if its `id` is empty, and updates the rule otherwise. */
	setBindingRule(rule: AclBindingRuleContent, options: WriteOptions): Promise<AclBindingRuleRecord>;
	deleteBindingRule(id: string, options: WriteOptions): Promise<void>;

	/**
	 * Exchanges a credential from another system for a token. Requires no permission. Fails with `PERMISSION_DENIED` if
	 * no binding rule matches.
	 */
	login(
		login: {
			readonly authMethod: string;
			readonly bearerToken: string;
			readonly meta: Readonly<Record<string, string>>;
		},
		options: WriteOptions,
	): Promise<AclToken>;
	/** Deletes the caller's own token, which must have been created by a login. */
	logout(options: WriteOptions): Promise<void>;

	/**
	 * Records operations that tokens performed at another agent, and that no rule allowed: they succeeded only because of
	 * the default policy.
	 */
	reportUses(uses: readonly TokenUses[], options: WriteOptions): Promise<void>;
	/**
	 * Returns the operations that only the default policy allowed, across the datacenter, as reported by the agents so
	 * far.
	 */
	uses(options: ReadOptions): Promise<Result<readonly TokenUses[]>>;
}
