import { formatDuration } from "../../../../lib/duration.ts";
import type { Encodable } from "../../../../lib/json/index.ts";
import { policyHash, roleHash, tokenHash } from "../../../acl/index.ts";
import type {
	AclAuthMethodRecord,
	AclBindingRuleRecord,
	AclExpandedToken,
	AclLink,
	AclPolicyRecord,
	AclReplicationStatus,
	AclRole,
	AclToken,
} from "../../../endpoints/index.ts";

type Struct = Readonly<Record<string, Encodable>>;

/** Go's zero time, which stands for "never". */
const never = "0001-01-01T00:00:00Z";

export function policyJson(policy: AclPolicyRecord): Struct {
	return {
		ID: policy.id,
		Name: policy.name,
		Description: policy.description,
		Rules: policy.rules,
		...unlessEmpty("Datacenters", policy.datacenters),
		...metaJson(policy, policyHash(policy)),
	};
}

/** Returns a policy as lists show it: without its rules, and with `null` if it is valid in all datacenters. */
export function listedPolicyJson(policy: AclPolicyRecord): Struct {
	return {
		ID: policy.id,
		Name: policy.name,
		Description: policy.description,
		Datacenters: policy.datacenters.length === 0 ? null : policy.datacenters,
		...metaJson(policy, policyHash(policy)),
	};
}

export function roleJson(role: AclRole): Struct {
	return {
		ID: role.id,
		Name: role.name,
		Description: role.description,
		...unlessEmpty("Policies", role.policies.map(linkJson)),
		...identitiesJson(role),
		...metaJson(role, roleHash({ ...role, policies: role.policies.map(({ id }) => id) })),
	};
}

export function tokenJson(token: AclToken): Struct {
	const hash = tokenHash({
		...token,
		policies: token.policies.map(({ id }) => id),
		roles: token.roles.map(({ id }) => id),
	});
	return {
		AccessorID: token.accessorId,
		SecretID: token.secretId,
		...(token.name === "" ? {} : { Name: token.name }),
		Description: token.description,
		...unlessEmpty("Policies", token.policies.map(linkJson)),
		...unlessEmpty("Roles", token.roles.map(linkJson)),
		...identitiesJson(token),
		Local: token.local,
		...(token.authMethod === "" ? {} : { AuthMethod: token.authMethod }),
		...(token.expiresMs === undefined ? {} : { ExpirationTime: timeJson(token.expiresMs) }),
		CreateTime: timeJson(token.createdMs),
		...metaJson(token, hash),
	};
}

/** Returns a token with everything that decides about its rights. `agent` is the name of the agent that answers. */
export function expandedTokenJson(expanded: AclExpandedToken, agent: string): Struct {
	const { token, policies, roles } = expanded;
	return {
		...tokenJson(token),
		ExpandedPolicies: policies.length === 0 ? null : policies.map(policyJson),
		ExpandedRoles: roles.length === 0 ? null : roles.map(roleJson),
		NamespaceDefaultPolicyIDs: null,
		NamespaceDefaultRoleIDs: null,
		AgentACLDefaultPolicy: expanded.defaultPolicy,
		AgentACLDownPolicy: expanded.downPolicy,
		ResolvedByAgent: agent,
	};
}

export function authMethodJson(method: AclAuthMethodRecord): Struct {
	return { ...authMethodFields(method), Config: method.config as Struct, ...indexesJson(method) };
}

/** Returns an auth method as lists show it: without its settings. */
export function listedAuthMethodJson(method: AclAuthMethodRecord): Struct {
	return { ...authMethodFields(method), ...indexesJson(method) };
}

function authMethodFields(method: AclAuthMethodRecord): Struct {
	return {
		...(method.maxTokenTtlMs === 0 ? {} : { MaxTokenTTL: formatDuration(method.maxTokenTtlMs) }),
		Name: method.name,
		Type: method.type,
		...(method.displayName === "" ? {} : { DisplayName: method.displayName }),
		...(method.description === "" ? {} : { Description: method.description }),
		...(method.tokenLocality === "" ? {} : { TokenLocality: method.tokenLocality }),
	};
}

export function bindingRuleJson(rule: AclBindingRuleRecord): Struct {
	return {
		ID: rule.id,
		Description: rule.description,
		AuthMethod: rule.authMethod,
		Selector: rule.selector,
		BindType: rule.bindType,
		BindName: rule.bindName,
		...(rule.bindVariable === "" ? {} : { BindVars: { Name: rule.bindVariable } }),
		...indexesJson(rule),
	};
}

export function replicationJson(status: AclReplicationStatus): Struct {
	return {
		Enabled: status.enabled,
		Running: status.running,
		SourceDatacenter: status.sourceDatacenter,
		ReplicationType: status.type,
		ReplicatedIndex: status.replicatedIndex,
		ReplicatedRoleIndex: status.replicatedRoleIndex,
		ReplicatedTokenIndex: status.replicatedTokenIndex,
		LastSuccess: status.lastSuccessMs === undefined ? never : timeJson(status.lastSuccessMs),
		LastError: status.lastErrorMs === undefined ? never : timeJson(status.lastErrorMs),
		LastErrorMessage: status.lastError,
	};
}

/** Returns the identities and templated policies of a token or role; empty lists are left out. */
function identitiesJson(grants: Pick<AclRole, "serviceIdentities" | "nodeIdentities" | "templatedPolicies">): Struct {
	return {
		...unlessEmpty(
			"ServiceIdentities",
			grants.serviceIdentities.map(({ service, datacenters }) => ({
				ServiceName: service,
				...unlessEmpty("Datacenters", datacenters),
			})),
		),
		...unlessEmpty(
			"NodeIdentities",
			grants.nodeIdentities.map(({ node, datacenter }) => ({ NodeName: node, Datacenter: datacenter })),
		),
		...unlessEmpty(
			"TemplatedPolicies",
			grants.templatedPolicies.map(({ template, name, datacenters }) => ({
				TemplateName: template,
				...(name === "" ? {} : { TemplateVariables: { Name: name } }),
				...unlessEmpty("Datacenters", datacenters),
			})),
		),
	};
}

function linkJson({ id, name }: AclLink): Struct {
	return { ID: id, Name: name };
}

function unlessEmpty(field: string, items: readonly Encodable[]): Struct {
	return items.length === 0 ? {} : { [field]: items };
}

function metaJson(record: Indexes, hash: Uint8Array): Struct {
	return { Hash: Buffer.from(hash).toString("base64"), ...indexesJson(record) };
}

interface Indexes {
	readonly createIndex: number;
	readonly modifyIndex: number;
}

function indexesJson({ createIndex, modifyIndex }: Indexes): Struct {
	return { CreateIndex: createIndex, ModifyIndex: modifyIndex };
}

function timeJson(ms: number): string {
	// Consul leaves out zeros at the end of the fraction.
	return new Date(ms).toISOString().replace(/\.?0+Z$/, "Z");
}
