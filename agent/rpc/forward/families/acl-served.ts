import { DiscoError } from "../../../../lib/errors.ts";
import {
	type AclEndpoints,
	type AclExpandedToken,
	type AclToken,
	type Endpoints,
	policyMessage,
	type ReadOptions,
	type Result,
	roleMessage,
	tokenMessage,
	toRoleInput,
	toTokenInput,
} from "../../../endpoints/index.ts";
import { withPolicyHashes } from "../../../security/authorization/index.ts";
import { encodeTimeMs, recordContent, withoutHash } from "../../../structs/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { servedRead, toQueryMeta, toReadOptions, toWriteOptions } from "../caller.ts";
import { checkPermissions } from "./acl-authorize.ts";
import { decodeTokenUses, encodeTokenUses, roleForAgents, tokenForAgents } from "./acl-convert.ts";

/** The placeholder that replaces a token's secret when the caller is not allowed to see it. */
const redactedSecret = "<hidden>";

/**
 * Returns the RPC methods through which a server handles ACL calls. Agents use them to look up a token's permissions,
 * and to forward their API clients' changes to tokens, policies and roles.
 */
export function aclServed(endpoints: Endpoints, { datacenter }: { readonly datacenter: string }): ServedMethod[] {
	if (endpoints.acl === undefined) return [];

	const acl = { ...endpoints.acl, ...withPolicyHashes(endpoints.acl) };
	return [
		bindHandler(methods.aclBootstrap, async (argument) =>
			tokenMessage(await acl.bootstrap(argument.BootstrapSecret, toWriteOptions(argument))),
		),
		bindHandler(methods.aclReplication, async (argument, call) => {
			const status = await acl.replication(toReadOptions(argument, call));
			return {
				Enabled: status.enabled,
				Running: status.running,
				SourceDatacenter: status.sourceDatacenter,
				ReplicationType: status.type,
				ReplicatedIndex: status.replicatedIndex,
				ReplicatedRoleIndex: status.replicatedRoleIndex,
				ReplicatedTokenIndex: status.replicatedTokenIndex,
				LastSuccess: encodeTimeMs(status.lastSuccessMs),
				LastError: encodeTimeMs(status.lastErrorMs),
				LastErrorMessage: status.lastError,
			};
		}),
		bindHandler(methods.authorize, async (argument, call) => {
			const { value } = await acl.expandedToken(undefined, toReadOptions(argument, call));
			if (value === undefined) throw aclNotFoundError();
			return checkPermissions(value, datacenter, argument.Requests ?? []);
		}),
		bindHandler(methods.reportAclUses, async (argument) => {
			await acl.reportUses(decodeTokenUses(argument.Uses), toWriteOptions(argument));
			return {};
		}),
		servedRead(
			methods.aclUses,
			(_, options) => acl.uses(options),
			(uses) => ({ Uses: encodeTokenUses(uses) }),
		),
		...tokensServed(acl, datacenter),
		...resolveMethodsServed(acl),
		...policiesServed(acl),
		...rolesServed(acl),
		...authMethodsServed(acl),
		...bindingRulesServed(acl),
	];
}

function aclNotFoundError(): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", "ACL not found");
}

/** Returns the fields that are added to the reply for an expanded token. They are empty for any other token. */
function expansionFields(expanded: AclExpandedToken | undefined) {
	if (expanded === undefined)
		return { ExpandedPolicies: null, ExpandedRoles: null, AgentACLDefaultPolicy: "", AgentACLDownPolicy: "" };

	return {
		ExpandedPolicies: expanded.policies.map(policyMessage),
		ExpandedRoles: expanded.roles.map((role) => roleMessage(role)),
		AgentACLDefaultPolicy: expanded.defaultPolicy,
		AgentACLDownPolicy: expanded.downPolicy,
	};
}

/** Reads a token by its accessor ID or by its secret. An expanded token includes its policies and roles. */
function readToken(
	acl: AclEndpoints,
	{ id, isBySecret, isExpanded }: { readonly id: string; readonly isBySecret: boolean; readonly isExpanded: boolean },
	options: ReadOptions,
): Promise<Result<AclToken | AclExpandedToken | undefined>> {
	if (!isBySecret) return isExpanded ? acl.expandedToken(id, options) : acl.token(id, options);

	// A token that is requested by its secret is read with that same secret, as the request's own token.
	const ownOptions = { ...options, token: id };
	return isExpanded ? acl.expandedToken(undefined, ownOptions) : acl.ownToken(ownOptions);
}

function tokensServed(acl: AclEndpoints, datacenter: string): ServedMethod[] {
	return [
		bindHandler(methods.tokenRead, async (argument, call) => {
			const { TokenID, TokenIDType, Expanded } = argument;
			const isBySecret = TokenIDType !== "accessor";
			const options = toReadOptions(argument, call);
			const reply = await readToken(acl, { id: TokenID, isBySecret, isExpanded: Expanded }, options);

			// Only an expanded token has a `token` property.
			const { value } = reply;
			const expanded = value !== undefined && "token" in value ? value : undefined;
			const token = value !== undefined && "token" in value ? value.token : value;
			// Agents read tokens by secret to compute permissions, so they need the form that also links generated policies.
			const toMessage = isBySecret ? tokenForAgents : tokenMessage;

			return {
				...toQueryMeta(reply),
				Token: token === undefined ? null : toMessage(token),
				Redacted: token?.secretId === redactedSecret,
				SourceDatacenter: datacenter,
				...expansionFields(expanded),
			};
		}),
		servedRead(
			methods.tokenList,
			(argument, options) => {
				const { Policy, Role, AuthMethod, ServiceName, IncludeLocal, IncludeGlobal } = argument;
				const filter = {
					...(Policy === "" ? {} : { policy: Policy }),
					...(Role === "" ? {} : { role: Role }),
					...(AuthMethod === "" ? {} : { authMethod: AuthMethod }),
					...(ServiceName === "" ? {} : { serviceName: ServiceName }),
				};
				return acl.tokens({ ...filter, includeLocal: IncludeLocal, includeGlobal: IncludeGlobal }, options);
			},
			(tokens) => ({ Tokens: tokens.map((token) => tokenMessage(token)) }),
		),
		servedRead(
			methods.tokenBatchRead,
			async ({ AccessorIDs }, options) =>
				filterByIds(await acl.tokens({}, options), AccessorIDs, (token) => token.accessorId),
			(tokens) => ({
				Tokens: tokens.map((token) => tokenMessage(token)),
				Redacted: tokens.some(({ secretId }) => secretId === redactedSecret),
				Removed: false,
			}),
		),
		bindHandler(methods.tokenSet, async (argument) =>
			tokenMessage(await acl.setToken(toTokenInput(argument.ACLToken), argument.Create, toWriteOptions(argument))),
		),
		bindHandler(methods.tokenClone, async (argument) => {
			const { accessorId, description } = argument.ACLToken;
			return tokenMessage(await acl.cloneToken(accessorId, description, toWriteOptions(argument)));
		}),
		bindHandler(methods.tokenDelete, async (argument) => {
			await acl.deleteToken(argument.TokenID, toWriteOptions(argument));
			return argument.TokenID;
		}),
		bindHandler(methods.login, async (argument) => {
			const { Auth } = argument;
			if (Auth === null) throw new DiscoError("ACL_INVALID", "Invalid Login request: Missing auth parameters");
			const credential = { authMethod: Auth.AuthMethod, bearerToken: Auth.BearerToken, meta: Auth.Meta ?? {} };
			return tokenMessage(await acl.login(credential, toWriteOptions(argument)));
		}),
		bindHandler(methods.logout, async (argument) => {
			await acl.logout(toWriteOptions(argument));
			return true;
		}),
	];
}

/** Returns the methods that an agent uses to read the policies and roles of the token in an incoming request. */
function resolveMethodsServed(acl: AclEndpoints): ServedMethod[] {
	async function readExpandedToken(options: ReadOptions): Promise<Result<AclExpandedToken>> {
		const reply = await acl.expandedToken(undefined, options);
		if (reply.value === undefined) throw aclNotFoundError();
		return { ...reply, value: reply.value };
	}

	return [
		servedRead(
			methods.policyResolve,
			async ({ PolicyIDs }, options) => {
				const reply = await readExpandedToken(options);
				return requireLinked({ ...reply, value: reply.value.policies }, PolicyIDs);
			},
			(policies) => ({ Policies: policies.map(policyMessage) }),
		),
		servedRead(
			methods.roleResolve,
			async ({ RoleIDs }, options) => {
				const reply = await readExpandedToken(options);
				return requireLinked({ ...reply, value: reply.value.roles }, RoleIDs);
			},
			(roles) => ({ Roles: roles.map(roleForAgents) }),
		),
	];
}

/**
 * Returns the requested policies or roles out of those that are linked to a token. Fails with `PERMISSION_DENIED` if
 * one of them is no longer linked. The calling agent then knows that its copy of the token is outdated, and reads it
 * again.
 */
function requireLinked<Item extends { readonly id: string }>(
	reply: Result<readonly Item[]>,
	ids: readonly string[] | null,
): Result<readonly Item[]> {
	const found = filterByIds(reply, ids, ({ id }) => id);
	if (found.value.length === new Set(ids ?? []).size) return found;
	throw new DiscoError("PERMISSION_DENIED", "Permission denied");
}

function filterByIds<Item>(
	reply: Result<readonly Item[]>,
	ids: readonly string[] | null,
	getId: (item: Item) => string,
): Result<readonly Item[]> {
	const requestedIds = new Set(ids ?? []);
	return { ...reply, value: reply.value.filter((item) => requestedIds.has(getId(item))) };
}

function policiesServed(acl: AclEndpoints): ServedMethod[] {
	return [
		servedRead(
			methods.policyRead,
			({ PolicyID, PolicyName }, options) =>
				acl.policy(PolicyID === "" ? { name: PolicyName } : { id: PolicyID }, options),
			(policy) => ({ Policy: policy === undefined ? null : policyMessage(policy) }),
		),
		servedRead(
			methods.policyList,
			(_, options) => acl.policies(options),
			(policies) => ({ Policies: policies.map(policyMessage) }),
		),
		servedRead(
			methods.policyBatchRead,
			async ({ PolicyIDs }, options) => filterByIds(await acl.policies(options), PolicyIDs, ({ id }) => id),
			(policies) => ({ Policies: policies.map(policyMessage) }),
		),
		bindHandler(methods.policySet, async (argument) => {
			const policy = recordContent(withoutHash(argument.Policy));
			return policyMessage(await acl.setPolicy(policy, toWriteOptions(argument)));
		}),
		bindHandler(methods.policyDelete, async (argument) => {
			await acl.deletePolicy(argument.PolicyID, toWriteOptions(argument));
			return "";
		}),
	];
}

function rolesServed(acl: AclEndpoints): ServedMethod[] {
	return [
		servedRead(
			methods.roleRead,
			({ RoleID, RoleName }, options) => acl.role(RoleID === "" ? { name: RoleName } : { id: RoleID }, options),
			(role) => ({ Role: role === undefined ? null : roleMessage(role) }),
		),
		servedRead(
			methods.roleList,
			({ Policy }, options) => acl.roles(Policy === "" ? {} : { policy: Policy }, options),
			(roles) => ({ Roles: roles.map((role) => roleMessage(role)) }),
		),
		servedRead(
			methods.roleBatchRead,
			async ({ RoleIDs }, options) => filterByIds(await acl.roles({}, options), RoleIDs, ({ id }) => id),
			(roles) => ({ Roles: roles.map((role) => roleMessage(role)) }),
		),
		bindHandler(methods.roleSet, async (argument) => {
			return roleMessage(await acl.setRole(toRoleInput(argument.Role), toWriteOptions(argument)));
		}),
		bindHandler(methods.roleDelete, async (argument) => {
			await acl.deleteRole(argument.RoleID, toWriteOptions(argument));
			return "";
		}),
	];
}

function authMethodsServed(acl: AclEndpoints): ServedMethod[] {
	return [
		servedRead(
			methods.authMethodRead,
			({ AuthMethodName }, options) => acl.authMethod(AuthMethodName, options),
			(found) => ({ AuthMethod: found ?? null }),
		),
		servedRead(
			methods.authMethodList,
			(_, options) => acl.authMethods(options),
			(found) => ({ AuthMethods: found }),
		),
		bindHandler(methods.authMethodSet, (argument) =>
			acl.setAuthMethod(recordContent(argument.AuthMethod), toWriteOptions(argument)),
		),
		bindHandler(methods.authMethodDelete, async (argument) => {
			await acl.deleteAuthMethod(argument.AuthMethodName, toWriteOptions(argument));
			return true;
		}),
	];
}

function bindingRulesServed(acl: AclEndpoints): ServedMethod[] {
	return [
		servedRead(
			methods.bindingRuleRead,
			({ BindingRuleID }, options) => acl.bindingRule(BindingRuleID, options),
			(rule) => ({ BindingRule: rule ?? null }),
		),
		servedRead(
			methods.bindingRuleList,
			({ AuthMethod }, options) => acl.bindingRules(AuthMethod === "" ? {} : { authMethod: AuthMethod }, options),
			(rules) => ({ BindingRules: rules }),
		),
		bindHandler(methods.bindingRuleSet, (argument) =>
			acl.setBindingRule(recordContent(argument.BindingRule), toWriteOptions(argument)),
		),
		bindHandler(methods.bindingRuleDelete, async (argument) => {
			await acl.deleteBindingRule(argument.BindingRuleID, toWriteOptions(argument));
			return true;
		}),
	];
}
