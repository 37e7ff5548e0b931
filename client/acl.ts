import type {
	AclAuthMethod,
	AclAuthorization,
	AclAuthorizationRequest,
	AclBindingRule,
	AclExplainRequest,
	AclExplanation,
	AclPolicy,
	AclReplication,
	AclRole,
	AclTemplatedPolicy,
	AclTemplateVariables,
	AclToken,
	AclTokenUses,
} from "../protocol/api/index.ts";
import { type ReadOptions, type ReadResult, read, readOptional } from "./http/read.ts";
import { type CallOptions, type QueryValue, type Requester, v1 } from "./http/request.ts";
import { write, writeJson } from "./http/write.ts";

/** The fields to send when you create or change a policy; the agent sets the others. */
export type AclPolicyRequest = Partial<Omit<AclPolicy, ServerAssignedField>>;
export type AclRoleRequest = Partial<Omit<AclRole, ServerAssignedField>>;
/** The fields to send for a token. `AccessorID` and `SecretID` can be set when you create it. */
export type AclTokenRequest = Partial<Omit<AclToken, "Hash" | "CreateTime" | "CreateIndex" | "ModifyIndex">> & {
	/** A Go duration, such as `1h`, after which the token expires. */
	readonly ExpirationTTL?: string;
};
export type AclAuthMethodRequest = Partial<Omit<AclAuthMethod, "CreateIndex" | "ModifyIndex">>;
export type AclBindingRuleRequest = Partial<Omit<AclBindingRule, ServerAssignedField>>;
type ServerAssignedField = "ID" | "Hash" | "CreateIndex" | "ModifyIndex";

/** Selects tokens that match all given fields. */
export type AclTokenFilter = ReadOptions & {
	/** Only tokens that have the policy with this ID. */
	readonly policy?: string;
	/** Only tokens that have the role with this ID. */
	readonly role?: string;
	/** Only tokens that were created by the auth method with this name. */
	readonly authMethod?: string;
	/** Only tokens that have a service identity for this service. Consul has supported this since 1.16. */
	readonly serviceName?: string;
};

/**
 * `/v1/acl`: access control. Calls fail with `HTTP_STATUS` 401 if ACLs are disabled on the agent. They fail with 403 if
 * the caller's token lacks the permission, or if the requested policy or token does not exist.
 */
export interface AclClient {
	/**
	 * Creates the first token, which has all permissions. Works only once per cluster; later calls fail with
	 * `HTTP_STATUS` 403.
	 */
	bootstrap(options?: CallOptions & { readonly secretId?: string }): Promise<AclToken>;
	/** Returns the status of ACL replication from the primary datacenter to this one. */
	replication(options?: CallOptions): Promise<AclReplication>;
	/** Returns a token in exchange for a credential that the auth method trusts, such as a JWT. */
	login(
		request: {
			readonly authMethod: string;
			readonly bearerToken: string;
			readonly meta?: Readonly<Record<string, string>>;
		},
		options?: CallOptions,
	): Promise<AclToken>;
	/** Deletes the token that this call is made with. The token must have been created by `login`. */
	logout(options?: CallOptions): Promise<void>;
	/** Returns whether the caller's token has each of the given permissions, in order. */
	authorize(questions: readonly AclAuthorizationRequest[], options?: CallOptions): Promise<readonly AclAuthorization[]>;
	/**
	 * disco only: explains which rules allow or deny a request, and what would allow it. The request is not executed.
	 * Explaining another caller's token requires `acl:read`.
	 */
	explain(question: AclExplainRequest, options?: CallOptions): Promise<AclExplanation>;
	/**
	 * disco only: lists the requests that succeed only because the default policy is `allow`, grouped by token. No rule
	 * allows these requests, so they would fail with the default policy `deny`.
	 */
	uses(options?: CallOptions): Promise<readonly AclTokenUses[]>;

	/** Lists policies without their rules. */
	policies(options?: ReadOptions): Promise<ReadResult<readonly AclPolicy[]>>;
	policy(id: string, options?: ReadOptions): Promise<ReadResult<AclPolicy>>;
	policyByName(name: string, options?: ReadOptions): Promise<ReadResult<AclPolicy>>;
	createPolicy(policy: AclPolicyRequest, options?: CallOptions): Promise<AclPolicy>;
	/** Replaces the whole policy: missing fields become empty. */
	updatePolicy(id: string, policy: AclPolicyRequest, options?: CallOptions): Promise<AclPolicy>;
	deletePolicy(id: string, options?: CallOptions): Promise<void>;
	/** Returns the built-in templated policies by name. Consul has supported this since 1.17. */
	templatedPolicies(options?: CallOptions): Promise<Readonly<Record<string, AclTemplatedPolicy>>>;
	/** Returns a templated policy, or undefined if it does not exist. */
	templatedPolicy(name: string, options?: CallOptions): Promise<AclTemplatedPolicy | undefined>;
	/** Returns the policy that a templated policy generates for these variables. */
	previewTemplatedPolicy(name: string, variables: AclTemplateVariables, options?: CallOptions): Promise<AclPolicy>;

	roles(options?: ReadOptions & { readonly policy?: string }): Promise<ReadResult<readonly AclRole[]>>;
	/** Returns a role, or undefined if it does not exist. */
	role(id: string, options?: ReadOptions): Promise<ReadResult<AclRole | undefined>>;
	/** Returns a role, or undefined if it does not exist. */
	roleByName(name: string, options?: ReadOptions): Promise<ReadResult<AclRole | undefined>>;
	createRole(role: AclRoleRequest, options?: CallOptions): Promise<AclRole>;
	updateRole(id: string, role: AclRoleRequest, options?: CallOptions): Promise<AclRole>;
	deleteRole(id: string, options?: CallOptions): Promise<void>;

	tokens(options?: AclTokenFilter): Promise<ReadResult<readonly AclToken[]>>;
	/** Returns a token by its accessor ID. `expanded` adds its effective policies and roles. */
	token(accessorId: string, options?: ReadOptions & { readonly expanded?: boolean }): Promise<ReadResult<AclToken>>;
	/** Returns the caller's own token. */
	selfToken(options?: ReadOptions): Promise<ReadResult<AclToken>>;
	createToken(token: AclTokenRequest, options?: CallOptions): Promise<AclToken>;
	updateToken(accessorId: string, token: AclTokenRequest, options?: CallOptions): Promise<AclToken>;
	/** Creates a new token with the same permissions. */
	cloneToken(accessorId: string, description: string, options?: CallOptions): Promise<AclToken>;
	deleteToken(accessorId: string, options?: CallOptions): Promise<void>;

	authMethods(options?: ReadOptions): Promise<ReadResult<readonly AclAuthMethod[]>>;
	/** Returns an auth method, or undefined if it does not exist. */
	authMethod(name: string, options?: ReadOptions): Promise<ReadResult<AclAuthMethod | undefined>>;
	createAuthMethod(method: AclAuthMethodRequest, options?: CallOptions): Promise<AclAuthMethod>;
	updateAuthMethod(name: string, method: AclAuthMethodRequest, options?: CallOptions): Promise<AclAuthMethod>;
	deleteAuthMethod(name: string, options?: CallOptions): Promise<void>;

	bindingRules(
		options?: ReadOptions & { readonly authMethod?: string },
	): Promise<ReadResult<readonly AclBindingRule[]>>;
	/** Returns a binding rule, or undefined if it does not exist. */
	bindingRule(id: string, options?: ReadOptions): Promise<ReadResult<AclBindingRule | undefined>>;
	createBindingRule(rule: AclBindingRuleRequest, options?: CallOptions): Promise<AclBindingRule>;
	updateBindingRule(id: string, rule: AclBindingRuleRequest, options?: CallOptions): Promise<AclBindingRule>;
	deleteBindingRule(id: string, options?: CallOptions): Promise<void>;
}

export function createAclClient(requester: Requester): AclClient {
	const aclPath = (...segments: readonly string[]) => v1("acl", ...segments);
	const get = <T>(path: string, options?: ReadOptions, query?: Readonly<Record<string, QueryValue>>) =>
		read<T>(requester, path, options, query);
	const find = <T>(path: string, options?: ReadOptions) => readOptional<T>(requester, path, options);
	const put = <T>(path: string, json: unknown, options?: CallOptions) =>
		writeJson<T>(requester, path, options, { json });
	const remove = (path: string, options?: CallOptions) => write(requester, path, options, { method: "DELETE" });

	return {
		bootstrap: (options) =>
			put(
				aclPath("bootstrap"),
				options?.secretId === undefined ? undefined : { BootstrapSecret: options.secretId },
				options,
			),
		replication: async (options) => (await get<AclReplication>(aclPath("replication"), options)).value,
		login: ({ authMethod, bearerToken, meta }, options) =>
			writeJson(requester, aclPath("login"), options, {
				method: "POST",
				json: { AuthMethod: authMethod, BearerToken: bearerToken, Meta: meta },
			}),
		logout: (options) => write(requester, aclPath("logout"), options, { method: "POST" }),
		authorize: (questions, options) =>
			writeJson(requester, v1("internal", "acl", "authorize"), options, {
				method: "POST",
				json: questions,
				isRead: true,
			}),
		explain: (question, options) =>
			writeJson(requester, aclPath("explain"), options, { method: "POST", json: question, isRead: true }),
		uses: async (options) => (await get<readonly AclTokenUses[]>(aclPath("uses"), options)).value,

		policies: (options) => get(aclPath("policies"), options),
		policy: (id, options) => get(aclPath("policy", id), options),
		policyByName: (name, options) => get(aclPath("policy", "name", name), options),
		createPolicy: (policy, options) => put(aclPath("policy"), policy, options),
		updatePolicy: (id, policy, options) => put(aclPath("policy", id), { ...policy, ID: id }, options),
		deletePolicy: (id, options) => remove(aclPath("policy", id), options),
		templatedPolicies: async (options) =>
			(await get<Readonly<Record<string, AclTemplatedPolicy>>>(aclPath("templated-policies"), options)).value,
		templatedPolicy: async (name, options) =>
			(await find<AclTemplatedPolicy>(aclPath("templated-policy", "name", ...name.split("/")), options)).value,
		previewTemplatedPolicy: (name, variables, options) =>
			writeJson(requester, aclPath("templated-policy", "preview", ...name.split("/")), options, {
				method: "POST",
				json: variables,
				isRead: true,
			}),

		roles: (options) => get(aclPath("roles"), options, { policy: options?.policy }),
		role: (id, options) => find(aclPath("role", id), options),
		roleByName: (name, options) => find(aclPath("role", "name", name), options),
		createRole: (role, options) => put(aclPath("role"), role, options),
		updateRole: (id, role, options) => put(aclPath("role", id), { ...role, ID: id }, options),
		deleteRole: (id, options) => remove(aclPath("role", id), options),

		tokens: (options) =>
			get(aclPath("tokens"), options, {
				policy: options?.policy,
				role: options?.role,
				authmethod: options?.authMethod,
				servicename: options?.serviceName,
			}),
		token: (accessorId, options) => get(aclPath("token", accessorId), options, { expanded: options?.expanded }),
		selfToken: (options) => get(aclPath("token", "self"), options),
		createToken: (token, options) => put(aclPath("token"), token, options),
		updateToken: (accessorId, token, options) =>
			put(aclPath("token", accessorId), { ...token, AccessorID: accessorId }, options),
		cloneToken: (accessorId, description, options) =>
			put(aclPath("token", accessorId, "clone"), { Description: description }, options),
		deleteToken: (accessorId, options) => remove(aclPath("token", accessorId), options),

		authMethods: (options) => get(aclPath("auth-methods"), options),
		authMethod: (name, options) => find(aclPath("auth-method", name), options),
		createAuthMethod: (method, options) => put(aclPath("auth-method"), method, options),
		updateAuthMethod: (name, method, options) => put(aclPath("auth-method", name), { ...method, Name: name }, options),
		deleteAuthMethod: (name, options) => remove(aclPath("auth-method", name), options),

		bindingRules: (options) => get(aclPath("binding-rules"), options, { authmethod: options?.authMethod }),
		bindingRule: (id, options) => find(aclPath("binding-rule", id), options),
		createBindingRule: (rule, options) => put(aclPath("binding-rule"), rule, options),
		updateBindingRule: (id, rule, options) => put(aclPath("binding-rule", id), { ...rule, ID: id }, options),
		deleteBindingRule: (id, options) => remove(aclPath("binding-rule", id), options),
	};
}
