import { inSlices } from "../../../../lib/async/in-slices.ts";
import { flatMapInSteps } from "../../../../lib/async/steps.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import {
	type AclEndpoints,
	type AclExpandedToken,
	type AclTokenInput,
	policyMessage,
} from "../../../endpoints/index.ts";
import { anonymousToken, hashPolicies } from "../../../security/policy/index.ts";
import {
	decodeTimeMs,
	newRecord,
	roleMsgpack,
	type TokenMessage,
	tokenMsgpack,
	withoutHash,
	zeroTimeMs,
} from "../../../structs/index.ts";
import { methods } from "../../wire/methods.ts";
import { type Caller, sendRawRead, sendRead, sendWrite } from "../caller.ts";
import { decodeRole, decodeToken, decodeTokenUses, encodeTokenUses, wireReferences } from "./acl-convert.ts";

/** Returns ACL endpoints that forward each call to a server. */
export function aclClient(caller: Caller): AclEndpoints {
	return {
		async bootstrap(secretId, { datacenter, token }) {
			const argument = {
				...methods.aclBootstrap.argument.zero,
				BootstrapSecret: secretId,
				Datacenter: datacenter || caller.datacenter,
				Token: token,
			};
			return decodeToken(
				await caller.call(methods.aclBootstrap, argument, { isRead: false, waitMs: 0, isForLeader: true }),
			);
		},
		async replication(options) {
			const status = await sendRawRead(caller, methods.aclReplication, {}, options);
			return {
				enabled: status.Enabled,
				running: status.Running,
				sourceDatacenter: status.SourceDatacenter,
				type: status.ReplicationType,
				replicatedIndex: status.ReplicatedIndex,
				replicatedRoleIndex: status.ReplicatedRoleIndex,
				replicatedTokenIndex: status.ReplicatedTokenIndex,
				lastSuccessMs: decodeTimeMs(status.LastSuccess),
				lastErrorMs: decodeTimeMs(status.LastError),
				lastError: status.LastErrorMessage,
			};
		},
		async reportUses(uses, options) {
			await sendWrite(caller, methods.reportAclUses, { Uses: encodeTokenUses(uses) }, options);
		},
		uses: (options) =>
			sendRead(caller, methods.aclUses, { fields: {}, options, extract: ({ Uses }) => decodeTokenUses(Uses) }),
		...policyClient(caller),
		...roleClient(caller),
		...tokenClient(caller),
		...loginClient(caller),
	};
}

function policyClient(caller: Caller): Pick<AclEndpoints, "policy" | "policies" | "setPolicy" | "deletePolicy"> {
	return {
		policy: (reference, options) =>
			sendRead(caller, methods.policyRead, {
				fields: "id" in reference ? { PolicyID: reference.id } : { PolicyName: reference.name },
				options,
				extract: ({ Policy }) => (Policy === null ? undefined : withoutHash(Policy)),
			}),
		policies: (options) =>
			sendRead(caller, methods.policyList, {
				fields: {},
				options,
				extract: ({ Policies }) => (Policies ?? []).map(withoutHash),
			}),
		async setPolicy(policy, options) {
			const record = newRecord(policy);
			// Consul's message for a policy includes a hash. It is computed in time slices first, because the rules can be
			// long.
			await inSlices(hashPolicies([record]), nodeClock);
			return withoutHash(await sendWrite(caller, methods.policySet, { Policy: policyMessage(record) }, options));
		},
		async deletePolicy(id, options) {
			await sendWrite(caller, methods.policyDelete, { PolicyID: id }, options);
		},
	};
}

function roleClient(caller: Caller): Pick<AclEndpoints, "role" | "roles" | "setRole" | "deleteRole"> {
	return {
		role: (reference, options) =>
			sendRead(caller, methods.roleRead, {
				fields: "id" in reference ? { RoleID: reference.id } : { RoleName: reference.name },
				options,
				extract: ({ Role }) => (Role === null ? undefined : decodeRole(Role)),
			}),
		roles: ({ policy = "" }, options) =>
			sendRead(caller, methods.roleList, {
				fields: { Policy: policy },
				options,
				extract: ({ Roles }) => (Roles ?? []).map(decodeRole),
			}),
		async setRole(role, options) {
			const Role = { ...roleMsgpack.zero, ...role, policies: wireReferences(role.policies) };
			return decodeRole(await sendWrite(caller, methods.roleSet, { Role }, options));
		},
		async deleteRole(id, options) {
			await sendWrite(caller, methods.roleDelete, { RoleID: id }, options);
		},
	};
}

type TokenMethods = "token" | "ownToken" | "expandedToken" | "tokens" | "setToken" | "cloneToken" | "deleteToken";

function tokenClient(caller: Caller): Pick<AclEndpoints, TokenMethods> {
	const byAccessor = (accessorId: string) => ({ TokenID: accessorId, TokenIDType: "accessor" });
	const bySecret = (secretId: string) => ({ TokenID: secretId, TokenIDType: "secret" });

	return {
		token: (accessorId, options) =>
			sendRead(caller, methods.tokenRead, {
				fields: byAccessor(accessorId),
				options,
				extract: ({ Token }) => (Token === null ? undefined : decodeToken(Token)),
			}),
		ownToken: (options) =>
			sendRead(caller, methods.tokenRead, {
				fields: bySecret(options.token),
				options,
				extract: ({ Token }) => (Token === null ? undefined : decodeToken(Token)),
			}),
		expandedToken(accessorId, options) {
			// Without an accessor ID, read the request's own token.
			const selector =
				accessorId === undefined ? bySecret(options.token || anonymousToken.secretId) : byAccessor(accessorId);

			return sendRead(caller, methods.tokenRead, {
				fields: { ...selector, Expanded: true },
				options,
				extract: (reply): AclExpandedToken | undefined => {
					if (reply.Token === null) return undefined;
					return {
						token: decodeToken(reply.Token),
						policies: (reply.ExpandedPolicies ?? []).map(withoutHash),
						roles: (reply.ExpandedRoles ?? []).map(decodeRole),
						defaultPolicy: reply.AgentACLDefaultPolicy,
						downPolicy: reply.AgentACLDownPolicy,
					};
				},
			});
		},
		tokens: (filter, options) =>
			sendRead(caller, methods.tokenList, {
				fields: {
					Policy: filter.policy ?? "",
					Role: filter.role ?? "",
					AuthMethod: filter.authMethod ?? "",
					ServiceName: filter.serviceName ?? "",
					IncludeLocal: filter.includeLocal ?? true,
					IncludeGlobal: filter.includeGlobal ?? true,
				},
				options,
				extractInSteps: ({ Tokens }) => flatMapInSteps(Tokens ?? [], (token) => [decodeToken(token)]),
			}),
		async setToken(token, isNew, options) {
			const fields = { ACLToken: toTokenMessage(token), Create: isNew };
			return decodeToken(await sendWrite(caller, methods.tokenSet, fields, options));
		},
		async cloneToken(accessorId, description, options) {
			const ACLToken = { ...tokenMsgpack.zero, accessorId, description };
			return decodeToken(await sendWrite(caller, methods.tokenClone, { ACLToken }, options));
		},
		async deleteToken(accessorId, options) {
			await sendWrite(caller, methods.tokenDelete, { TokenID: accessorId }, options);
		},
	};
}

function toTokenMessage(token: AclTokenInput): TokenMessage {
	return {
		...tokenMsgpack.zero,
		...token,
		policies: wireReferences(token.policies),
		roles: wireReferences(token.roles),
		createdMs: zeroTimeMs,
	};
}

type LoginMethods =
	| "authMethod"
	| "authMethods"
	| "setAuthMethod"
	| "deleteAuthMethod"
	| "bindingRule"
	| "bindingRules"
	| "setBindingRule"
	| "deleteBindingRule"
	| "login"
	| "logout";

function loginClient(caller: Caller): Pick<AclEndpoints, LoginMethods> {
	return {
		authMethod: (name, options) =>
			sendRead(caller, methods.authMethodRead, {
				fields: { AuthMethodName: name },
				options,
				extract: ({ AuthMethod }) => AuthMethod ?? undefined,
			}),
		authMethods: (options) =>
			sendRead(caller, methods.authMethodList, {
				fields: {},
				options,
				extract: ({ AuthMethods }) => AuthMethods ?? [],
			}),
		setAuthMethod: (method, options) =>
			sendWrite(caller, methods.authMethodSet, { AuthMethod: newRecord(method) }, options),
		async deleteAuthMethod(name, options) {
			await sendWrite(caller, methods.authMethodDelete, { AuthMethodName: name }, options);
		},
		bindingRule: (id, options) =>
			sendRead(caller, methods.bindingRuleRead, {
				fields: { BindingRuleID: id },
				options,
				extract: ({ BindingRule }) => BindingRule ?? undefined,
			}),
		bindingRules: ({ authMethod = "" }, options) =>
			sendRead(caller, methods.bindingRuleList, {
				fields: { AuthMethod: authMethod },
				options,
				extract: ({ BindingRules }) => BindingRules ?? [],
			}),
		setBindingRule: (rule, options) =>
			sendWrite(caller, methods.bindingRuleSet, { BindingRule: newRecord(rule) }, options),
		async deleteBindingRule(id, options) {
			await sendWrite(caller, methods.bindingRuleDelete, { BindingRuleID: id }, options);
		},
		async login({ authMethod, bearerToken, meta }, options) {
			const Auth = { AuthMethod: authMethod, BearerToken: bearerToken, Meta: meta };
			// Consul's servers reject a login request that carries a token.
			return decodeToken(await sendWrite(caller, methods.login, { Auth }, { ...options, token: "" }));
		},
		async logout(options) {
			await sendWrite(caller, methods.logout, {}, options);
		},
	};
}
