import { DiscoError } from "../../../../lib/errors.ts";
import { hashingPolicies } from "../../../access/index.ts";
import type {
	AclEndpoints,
	AclExpandedToken,
	AclToken,
	AclTokenInput,
	Answer,
	Endpoints,
	ReadOptions,
} from "../../../endpoints/index.ts";
import type { WireToken } from "../../wire/acl-structs.ts";
import { methods } from "../../wire/methods.ts";
import { type ServedMethod, served } from "../../wire/rpc.ts";
import { metaOf, readOptionsOf, servedRead, writeOptionsOf } from "../caller.ts";
import { authorizations } from "./acl-authorize.ts";
import {
	authMethodOf,
	bindingRuleOf,
	identitiesOf,
	policyRecord,
	referencesOf,
	timeMs,
	usesOf,
	wireAuthMethod,
	wireBindingRule,
	wirePolicy,
	wireRole,
	wireTime,
	wireToken,
	wireUses,
} from "./acl-convert.ts";

const nanosecondsPerMs = 1e6;
const hidden = "<hidden>";

/** Returns the methods with which agents find the rights of tokens, and with which clients change tokens, policies and roles. */
export function aclServed(endpoints: Endpoints, { datacenter }: { readonly datacenter: string }): ServedMethod[] {
	if (endpoints.acl === undefined) return [];
	const acl = { ...endpoints.acl, ...hashingPolicies(endpoints.acl) };
	return [
		served(methods.aclBootstrap, async (argument) =>
			wireToken(await acl.bootstrap(argument.BootstrapSecret, writeOptionsOf(argument)), false),
		),
		served(methods.aclReplication, async (argument, call) => {
			const status = await acl.replication(readOptionsOf(argument, call));
			return {
				Enabled: status.enabled,
				Running: status.running,
				SourceDatacenter: status.sourceDatacenter,
				ReplicationType: status.type,
				ReplicatedIndex: status.replicatedIndex,
				ReplicatedRoleIndex: status.replicatedRoleIndex,
				ReplicatedTokenIndex: status.replicatedTokenIndex,
				LastSuccess: wireTime(status.lastSuccessMs),
				LastError: wireTime(status.lastErrorMs),
				LastErrorMessage: status.lastError,
			};
		}),
		served(methods.authorize, async (argument, call) => {
			const { value } = await acl.expandedToken(undefined, readOptionsOf(argument, call));
			if (value === undefined) throw notFound();
			return authorizations(value, datacenter, argument.Requests ?? []);
		}),
		served(methods.reportAclUses, async (argument) => {
			await acl.reportUses(usesOf(argument.Uses), writeOptionsOf(argument));
			return {};
		}),
		servedRead(
			methods.aclUses,
			(_, options) => acl.uses(options),
			(uses) => ({ Uses: wireUses(uses) }),
		),
		...tokensServed(acl, datacenter),
		...resolvesServed(acl),
		...policiesServed(acl),
		...rolesServed(acl),
		...authMethodsServed(acl),
		...bindingRulesServed(acl),
	];
}

function notFound(): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", "ACL not found");
}

function tokensServed(acl: AclEndpoints, datacenter: string): ServedMethod[] {
	const none = { ExpandedPolicies: null, ExpandedRoles: null, AgentACLDefaultPolicy: "", AgentACLDownPolicy: "" };
	return [
		served(methods.tokenRead, async (argument, call) => {
			const { TokenID, TokenIDType, Expanded } = argument;
			const isSecret = TokenIDType !== "accessor";
			const options = readOptionsOf(argument, call);
			const asked = isSecret ? { ...options, token: TokenID } : options;
			const answer: Answer<AclToken | AclExpandedToken | undefined> = Expanded
				? await acl.expandedToken(isSecret ? undefined : TokenID, asked)
				: await (isSecret ? acl.ownToken(asked) : acl.token(TokenID, asked));
			const { value } = answer;
			const expanded = value !== undefined && "token" in value ? value : undefined;
			const token = value !== undefined && "token" in value ? value.token : value;
			return {
				...metaOf(answer),
				Token: token === undefined ? null : wireToken(token, isSecret),
				Redacted: token?.secretId === hidden,
				SourceDatacenter: datacenter,
				...(expanded === undefined
					? none
					: {
							ExpandedPolicies: expanded.policies.map(wirePolicy),
							ExpandedRoles: expanded.roles.map((role) => wireRole(role, false)),
							AgentACLDefaultPolicy: expanded.defaultPolicy,
							AgentACLDownPolicy: expanded.downPolicy,
						}),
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
			(tokens) => ({ Tokens: tokens.map((token) => wireToken(token, false)) }),
		),
		servedRead(
			methods.tokenBatchRead,
			async ({ AccessorIDs }, options) =>
				withIds(await acl.tokens({}, options), AccessorIDs, (token) => token.accessorId),
			(tokens) => ({
				Tokens: tokens.map((token) => wireToken(token, false)),
				Redacted: tokens.some(({ secretId }) => secretId === hidden),
				Removed: false,
			}),
		),
		served(methods.tokenSet, async (argument) =>
			wireToken(await acl.setToken(inputOf(argument.ACLToken), argument.Create, writeOptionsOf(argument)), false),
		),
		served(methods.tokenClone, async (argument) => {
			const { AccessorID, Description } = argument.ACLToken;
			return wireToken(await acl.cloneToken(AccessorID, Description, writeOptionsOf(argument)), false);
		}),
		served(methods.tokenDelete, async (argument) => {
			await acl.deleteToken(argument.TokenID, writeOptionsOf(argument));
			return argument.TokenID;
		}),
		served(methods.login, async (argument) => {
			const { Auth } = argument;
			if (Auth === null) throw new DiscoError("ACL_INVALID", "Invalid Login request: Missing auth parameters");
			const credential = { authMethod: Auth.AuthMethod, bearerToken: Auth.BearerToken, meta: Auth.Meta ?? {} };
			return wireToken(await acl.login(credential, writeOptionsOf(argument)), false);
		}),
		served(methods.logout, async (argument) => {
			await acl.logout(writeOptionsOf(argument));
			return true;
		}),
	];
}

/** The methods with which an agent reads the policies and roles of the token that a request to it carries. */
function resolvesServed(acl: AclEndpoints): ServedMethod[] {
	async function expanded(options: ReadOptions): Promise<Answer<AclExpandedToken>> {
		const answer = await acl.expandedToken(undefined, options);
		if (answer.value === undefined) throw notFound();
		return { ...answer, value: answer.value };
	}

	return [
		servedRead(
			methods.policyResolve,
			async ({ PolicyIDs }, options) => {
				const answer = await expanded(options);
				return ownOnly({ ...answer, value: answer.value.policies }, PolicyIDs);
			},
			(policies) => ({ Policies: policies.map(wirePolicy) }),
		),
		servedRead(
			methods.roleResolve,
			async ({ RoleIDs }, options) => {
				const answer = await expanded(options);
				return ownOnly({ ...answer, value: answer.value.roles }, RoleIDs);
			},
			(roles) => ({ Roles: roles.map((role) => wireRole(role, true)) }),
		),
	];
}

/**
 * Returns the wanted policies or roles of a token. Fails if the token does not have one of them any more; the agent then reads the token
 * again.
 */
function ownOnly<Item extends { readonly id: string }>(
	answer: Answer<readonly Item[]>,
	ids: readonly string[] | null,
): Answer<readonly Item[]> {
	const found = withIds(answer, ids, ({ id }) => id);
	if (found.value.length === new Set(ids ?? []).size) return found;
	throw new DiscoError("PERMISSION_DENIED", "Permission denied");
}

function withIds<Item>(
	answer: Answer<readonly Item[]>,
	ids: readonly string[] | null,
	idOf: (item: Item) => string,
): Answer<readonly Item[]> {
	const wanted = new Set(ids ?? []);
	return { ...answer, value: answer.value.filter((item) => wanted.has(idOf(item))) };
}

function policiesServed(acl: AclEndpoints): ServedMethod[] {
	return [
		servedRead(
			methods.policyRead,
			({ PolicyID, PolicyName }, options) =>
				acl.policy(PolicyID === "" ? { name: PolicyName } : { id: PolicyID }, options),
			(policy) => ({ Policy: policy === undefined ? null : wirePolicy(policy) }),
		),
		servedRead(
			methods.policyList,
			(_, options) => acl.policies(options),
			(policies) => ({ Policies: policies.map(wirePolicy) }),
		),
		servedRead(
			methods.policyBatchRead,
			async ({ PolicyIDs }, options) => withIds(await acl.policies(options), PolicyIDs, ({ id }) => id),
			(policies) => ({ Policies: policies.map(wirePolicy) }),
		),
		served(methods.policySet, async (argument) => {
			const { createIndex: _, modifyIndex: __, ...policy } = policyRecord(argument.Policy);
			return wirePolicy(await acl.setPolicy(policy, writeOptionsOf(argument)));
		}),
		served(methods.policyDelete, async (argument) => {
			await acl.deletePolicy(argument.PolicyID, writeOptionsOf(argument));
			return "";
		}),
	];
}

function rolesServed(acl: AclEndpoints): ServedMethod[] {
	return [
		servedRead(
			methods.roleRead,
			({ RoleID, RoleName }, options) => acl.role(RoleID === "" ? { name: RoleName } : { id: RoleID }, options),
			(role) => ({ Role: role === undefined ? null : wireRole(role, false) }),
		),
		servedRead(
			methods.roleList,
			({ Policy }, options) => acl.roles(Policy === "" ? {} : { policy: Policy }, options),
			(roles) => ({ Roles: roles.map((role) => wireRole(role, false)) }),
		),
		servedRead(
			methods.roleBatchRead,
			async ({ RoleIDs }, options) => withIds(await acl.roles({}, options), RoleIDs, ({ id }) => id),
			(roles) => ({ Roles: roles.map((role) => wireRole(role, false)) }),
		),
		served(methods.roleSet, async (argument) => {
			const { ID: id, Name: name, Description: description, Policies } = argument.Role;
			const role = { id, name, description, policies: referencesOf(Policies), ...identitiesOf(argument.Role) };
			return wireRole(await acl.setRole(role, writeOptionsOf(argument)), false);
		}),
		served(methods.roleDelete, async (argument) => {
			await acl.deleteRole(argument.RoleID, writeOptionsOf(argument));
			return "";
		}),
	];
}

function authMethodsServed(acl: AclEndpoints): ServedMethod[] {
	return [
		servedRead(
			methods.authMethodRead,
			({ AuthMethodName }, options) => acl.authMethod(AuthMethodName, options),
			(found) => ({ AuthMethod: found === undefined ? null : wireAuthMethod(found) }),
		),
		servedRead(
			methods.authMethodList,
			(_, options) => acl.authMethods(options),
			(found) => ({ AuthMethods: found.map(wireAuthMethod) }),
		),
		served(methods.authMethodSet, async (argument) => {
			const { createIndex: _, modifyIndex: __, ...method } = authMethodOf(argument.AuthMethod);
			return wireAuthMethod(await acl.setAuthMethod(method, writeOptionsOf(argument)));
		}),
		served(methods.authMethodDelete, async (argument) => {
			await acl.deleteAuthMethod(argument.AuthMethodName, writeOptionsOf(argument));
			return true;
		}),
	];
}

function bindingRulesServed(acl: AclEndpoints): ServedMethod[] {
	return [
		servedRead(
			methods.bindingRuleRead,
			({ BindingRuleID }, options) => acl.bindingRule(BindingRuleID, options),
			(rule) => ({ BindingRule: rule === undefined ? null : wireBindingRule(rule) }),
		),
		servedRead(
			methods.bindingRuleList,
			({ AuthMethod }, options) => acl.bindingRules(AuthMethod === "" ? {} : { authMethod: AuthMethod }, options),
			(rules) => ({ BindingRules: rules.map(wireBindingRule) }),
		),
		served(methods.bindingRuleSet, async (argument) => {
			const { createIndex: _, modifyIndex: __, ...rule } = bindingRuleOf(argument.BindingRule);
			return wireBindingRule(await acl.setBindingRule(rule, writeOptionsOf(argument)));
		}),
		served(methods.bindingRuleDelete, async (argument) => {
			await acl.deleteBindingRule(argument.BindingRuleID, writeOptionsOf(argument));
			return true;
		}),
	];
}

function inputOf(token: WireToken): AclTokenInput {
	const expiresMs = timeMs(token.ExpirationTime);
	return {
		accessorId: token.AccessorID,
		secretId: token.SecretID,
		name: token.Name,
		description: token.Description,
		policies: referencesOf(token.Policies),
		roles: referencesOf(token.Roles),
		...identitiesOf(token),
		local: token.Local,
		authMethod: token.AuthMethod,
		...(token.ExpirationTTL === 0 ? {} : { expiresAfterMs: token.ExpirationTTL / nanosecondsPerMs }),
		...(expiresMs === undefined ? {} : { expiresMs }),
	};
}
