import { decodeTime, encodeTime } from "../../../../lib/msgpack/index.ts";
import { generatedPolicies } from "../../../access/index.ts";
import { policyHash, roleHash, type TokenUses, tokenHash } from "../../../acl/index.ts";
import type { AclLink, AclReference, AclRole, AclToken } from "../../../endpoints/index.ts";
import type {
	AclAuthMethodContent,
	AclAuthMethodRecord,
	AclBindingRuleContent,
	AclBindingRuleRecord,
	AclGrants,
	AclPolicyRecord,
	AclRoleRecord,
	AclTokenRecord,
} from "../../../state/index.ts";
import type {
	WireAuthMethod,
	WireBindingRule,
	WirePolicy,
	WireRole,
	WireToken,
	WireTokenUses,
} from "../../wire/acl-structs.ts";

const nanosecondsPerMs = 1e6;

type Identities = Omit<AclGrants, "policies">;
type WireIdentities = Pick<WireToken, "ServiceIdentities" | "NodeIdentities" | "TemplatedPolicies">;

export function wireTime(ms: number | undefined): Uint8Array {
	return encodeTime(ms === undefined ? undefined : BigInt(Math.round(ms)) * 1_000_000n);
}

export function timeMs(encoded: Uint8Array | null): number | undefined {
	const nanoseconds = encoded === null || encoded.length === 0 ? undefined : decodeTime(encoded);
	return nanoseconds === undefined ? undefined : Number(nanoseconds / 1_000_000n);
}

export function wirePolicy(policy: AclPolicyRecord): WirePolicy {
	return {
		ID: policy.id,
		Name: policy.name,
		Description: policy.description,
		Rules: policy.rules,
		Datacenters: orNull(policy.datacenters),
		Hash: policyHash(policy),
		CreateIndex: policy.createIndex,
		ModifyIndex: policy.modifyIndex,
	};
}

export function policyRecord(policy: WirePolicy): AclPolicyRecord {
	return {
		id: policy.ID,
		name: policy.Name,
		description: policy.Description,
		rules: policy.Rules,
		datacenters: policy.Datacenters ?? [],
		createIndex: policy.CreateIndex,
		modifyIndex: policy.ModifyIndex,
	};
}

/** Encodes a role. With `forAgents`, its templates are also linked as policies, because Consul 1.14 does not know templates. */
export function wireRole(role: AclRole, forAgents: boolean): WireRole {
	return {
		ID: role.id,
		Name: role.name,
		Description: role.description,
		Policies: wireLinks(role, forAgents),
		...wireIdentities(role),
		Hash: roleHash({ ...role, policies: role.policies.map(({ id }) => id) }),
		CreateIndex: role.createIndex,
		ModifyIndex: role.modifyIndex,
	};
}

export function roleOf(role: WireRole): AclRole {
	return {
		id: role.ID,
		name: role.Name,
		description: role.Description,
		policies: linksOf(role.Policies),
		...identitiesOf(role),
		createIndex: role.CreateIndex,
		modifyIndex: role.ModifyIndex,
	};
}

/** Returns a role as the state has it, from a snapshot of Consul. */
export function storedRole(role: WireRole): AclRoleRecord {
	return { ...roleOf(role), policies: (role.Policies ?? []).map(({ ID }) => ID) };
}

/** Works like `storedRole`, for a token. */
export function storedToken(token: WireToken): AclTokenRecord {
	const idsOf = (links: WireToken["Policies"]) => (links ?? []).map(({ ID }) => ID);
	return { ...tokenOf(token), policies: idsOf(token.Policies), roles: idsOf(token.Roles) };
}

/** Encodes a token. With `forAgents`, its templates are also linked as policies. */
export function wireToken(token: AclToken, forAgents: boolean): WireToken {
	const ids = (links: readonly AclLink[]) => links.map(({ id }) => id);
	return {
		AccessorID: token.accessorId,
		SecretID: token.secretId,
		Name: token.name,
		Description: token.description,
		Policies: wireLinks(token, forAgents),
		Roles: orNull(token.roles.map(({ id, name }) => ({ ID: id, Name: name }))),
		...wireIdentities(token),
		Local: token.local,
		AuthMethod: token.authMethod,
		ExpirationTime: token.expiresMs === undefined ? null : wireTime(token.expiresMs),
		ExpirationTTL: 0,
		CreateTime: wireTime(token.createdMs),
		Hash: tokenHash({ ...token, policies: ids(token.policies), roles: ids(token.roles) }),
		CreateIndex: token.createIndex,
		ModifyIndex: token.modifyIndex,
	};
}

export function tokenOf(token: WireToken): AclToken {
	const expiresMs = timeMs(token.ExpirationTime);
	return {
		accessorId: token.AccessorID,
		secretId: token.SecretID,
		name: token.Name,
		description: token.Description,
		policies: linksOf(token.Policies),
		roles: linksOf(token.Roles),
		...identitiesOf(token),
		local: token.Local,
		authMethod: token.AuthMethod,
		createdMs: timeMs(token.CreateTime) ?? 0,
		...(expiresMs === undefined ? {} : { expiresMs }),
		createIndex: token.CreateIndex,
		modifyIndex: token.ModifyIndex,
	};
}

export function wireAuthMethod(method: AclAuthMethodContent & Partial<AclAuthMethodRecord>): WireAuthMethod {
	return {
		Name: method.name,
		Type: method.type,
		DisplayName: method.displayName,
		Description: method.description,
		MaxTokenTTL: Math.round(method.maxTokenTtlMs * nanosecondsPerMs),
		TokenLocality: method.tokenLocality,
		// The settings come from JSON, which has no other values.
		Config: method.config as WireAuthMethod["Config"],
		CreateIndex: method.createIndex ?? 0,
		ModifyIndex: method.modifyIndex ?? 0,
	};
}

export function authMethodOf(method: WireAuthMethod): AclAuthMethodRecord {
	return {
		name: method.Name,
		type: method.Type,
		displayName: method.DisplayName,
		description: method.Description,
		maxTokenTtlMs: method.MaxTokenTTL / nanosecondsPerMs,
		tokenLocality: method.TokenLocality,
		config: (method.Config ?? {}) as Readonly<Record<string, unknown>>,
		createIndex: method.CreateIndex,
		modifyIndex: method.ModifyIndex,
	};
}

export function wireBindingRule(rule: AclBindingRuleContent & Partial<AclBindingRuleRecord>): WireBindingRule {
	return {
		ID: rule.id,
		Description: rule.description,
		AuthMethod: rule.authMethod,
		Selector: rule.selector,
		BindType: rule.bindType,
		BindName: rule.bindName,
		BindVars: rule.bindVariable === "" ? null : { Name: rule.bindVariable },
		CreateIndex: rule.createIndex ?? 0,
		ModifyIndex: rule.modifyIndex ?? 0,
	};
}

export function bindingRuleOf(rule: WireBindingRule): AclBindingRuleRecord {
	return {
		id: rule.ID,
		description: rule.Description,
		authMethod: rule.AuthMethod,
		selector: rule.Selector,
		bindType: rule.BindType,
		bindName: rule.BindName,
		bindVariable: rule.BindVars?.Name ?? "",
		createIndex: rule.CreateIndex,
		modifyIndex: rule.ModifyIndex,
	};
}

/** Encodes references in a request: those by name have no ID. */
export function wireReferences(references: readonly AclReference[]) {
	return references.map((each) => ("id" in each ? { ID: each.id, Name: "" } : { ID: "", Name: each.name }));
}

export function referencesOf(links: WireToken["Policies"]): readonly AclReference[] {
	return (links ?? []).map(({ ID, Name }) => (ID === "" ? { name: Name } : { id: ID }));
}

export function wireIdentities({ serviceIdentities, nodeIdentities, templatedPolicies }: Identities): WireIdentities {
	return {
		ServiceIdentities: orNull(
			serviceIdentities.map(({ service, datacenters }) => {
				return { ServiceName: service, Datacenters: orNull(datacenters) };
			}),
		),
		NodeIdentities: orNull(nodeIdentities.map(({ node, datacenter }) => ({ NodeName: node, Datacenter: datacenter }))),
		TemplatedPolicies: orNull(
			templatedPolicies.map(({ template, name, datacenters }) => ({
				TemplateID: "",
				TemplateName: template,
				TemplateVariables: name === "" ? null : { Name: name },
				Datacenters: orNull(datacenters),
			})),
		),
	};
}

export function identitiesOf({ ServiceIdentities, NodeIdentities, TemplatedPolicies }: WireIdentities): Identities {
	return {
		serviceIdentities: (ServiceIdentities ?? []).map(({ ServiceName, Datacenters }) => {
			return { service: ServiceName, datacenters: Datacenters ?? [] };
		}),
		nodeIdentities: (NodeIdentities ?? []).map(({ NodeName, Datacenter }) => {
			return { node: NodeName, datacenter: Datacenter };
		}),
		templatedPolicies: (TemplatedPolicies ?? []).map(({ TemplateName, TemplateVariables, Datacenters }) => {
			return { template: TemplateName, name: TemplateVariables?.Name ?? "", datacenters: Datacenters ?? [] };
		}),
	};
}

function wireLinks(
	{ policies, templatedPolicies }: { readonly policies: readonly AclLink[] } & Identities,
	forAgents: boolean,
): WireToken["Policies"] {
	const generated = forAgents
		? generatedPolicies({ serviceIdentities: [], nodeIdentities: [], templatedPolicies })
		: [];
	return orNull([...policies, ...generated].map(({ id, name }) => ({ ID: id, Name: name })));
}

/** Returns the links without those to generated policies, whose IDs are longer than a UUID. */
function linksOf(links: WireToken["Policies"]): readonly AclLink[] {
	return (links ?? []).filter(({ ID }) => ID.length <= 36).map(({ ID, Name }) => ({ id: ID, name: Name }));
}

function orNull<Item>(items: readonly Item[]): readonly Item[] | null {
	return items.length === 0 ? null : items;
}

export function wireUses(seen: readonly TokenUses[]): WireTokenUses {
	return seen.map(({ accessorId, address, uses }) => ({
		AccessorID: accessorId,
		Address: address,
		Uses: uses.map(({ permission, names, hasMore, ages }) => ({
			...{ Permission: permission, Names: names, HasMore: hasMore, Ages: ages },
		})),
	}));
}

export function usesOf(seen: WireTokenUses): readonly TokenUses[] {
	return (seen ?? []).map(({ AccessorID, Address, Uses }) => ({
		accessorId: AccessorID,
		address: Address,
		uses: (Uses ?? []).map(({ Permission, Names, HasMore, Ages }) => ({
			permission: Permission,
			names: Names ?? [],
			hasMore: HasMore,
			ages: Ages ?? [],
		})),
	}));
}
