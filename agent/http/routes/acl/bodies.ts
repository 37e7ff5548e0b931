import { DiscoError } from "../../../../lib/errors.ts";
import {
	anything,
	boolean,
	type Decoded,
	type Decoder,
	durationMs,
	isObject,
	listOf,
	objectOf,
	plainData,
	text,
	withSchema,
} from "../../../../lib/json/index.ts";
import type {
	AclAuthMethodContent,
	AclBindingRuleContent,
	AclPolicyInput,
	AclReference,
	AclRoleInput,
	AclTokenInput,
} from "../../../endpoints/index.ts";

/** Fields that the servers fill in. Clients send them back when they change an object that they have read. */
const ignored = {
	Hash: anything,
	CreateIndex: anything,
	ModifyIndex: anything,
	Namespace: anything,
	Partition: anything,
} as const;

const link = objectOf({ ID: text, Name: text }, { ignoreUnknown: true });

const variables = objectOf({ Name: text }, { ignoreUnknown: true });

const grants = {
	Policies: listOf(link),
	ServiceIdentities: listOf(objectOf({ ServiceName: text, Datacenters: listOf(text) })),
	NodeIdentities: listOf(objectOf({ NodeName: text, Datacenter: text })),
	TemplatedPolicies: listOf(
		objectOf({ TemplateName: text, TemplateVariables: variables, Datacenters: listOf(text) }, { ignoreUnknown: true }),
	),
} as const;

/** Decodes a time in RFC 3339, and returns it in milliseconds. */
const time: Decoder<number> = withSchema({ type: "string", description: "a time in RFC 3339" }, (value, field) => {
	const given = text(value, field);
	const isTime = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/.test(given);
	const ms = isTime ? Date.parse(given) : Number.NaN;
	if (Number.isNaN(ms)) {
		const example = "2027-01-31T12:00:00Z";
		throw new DiscoError(
			"JSON_FIELD_INVALID",
			`parsing time ${JSON.stringify(given)} as ${field}: write it like ${example}`,
		);
	}
	return ms;
});

export const policyBody = objectOf({
	ID: text,
	Name: text,
	Description: text,
	Rules: text,
	Datacenters: listOf(text),
	...ignored,
});

export const roleBody = objectOf({ ID: text, Name: text, Description: text, ...grants, ...ignored });

export const tokenBody = objectOf({
	AccessorID: text,
	SecretID: text,
	Name: text,
	Description: text,
	...grants,
	Roles: listOf(link),
	Local: boolean,
	ExpirationTTL: durationMs,
	ExpirationTime: time,
	AuthMethod: text,
	AuthMethodNamespace: anything,
	CreateTime: anything,
	Rules: text,
	Legacy: anything,
	...ignored,
});

/** Settings of an auth method. Their names depend on its type, so they are kept as they are. */
const settings: Decoder<Readonly<Record<string, unknown>>> = withSchema({ type: "object" }, (value, field) => {
	if (!isObject(value)) throw new DiscoError("JSON_FIELD_INVALID", `field ${field} must be an object`);
	return plainData(value) as Readonly<Record<string, unknown>>;
});

export const authMethodBody = objectOf({
	Name: text,
	Type: text,
	DisplayName: text,
	Description: text,
	MaxTokenTTL: durationMs,
	TokenLocality: text,
	Config: settings,
	NamespaceRules: anything,
	...ignored,
});

export const bindingRuleBody = objectOf({
	ID: text,
	Description: text,
	AuthMethod: text,
	Selector: text,
	BindType: text,
	BindName: text,
	BindVars: variables,
	...ignored,
});

export function policyOf(fields: ReturnType<typeof policyBody>, id: string): AclPolicyInput {
	return {
		id,
		name: fields.Name ?? "",
		description: fields.Description ?? "",
		rules: fields.Rules ?? "",
		datacenters: fields.Datacenters ?? [],
	};
}

export function roleOf(fields: ReturnType<typeof roleBody>, id: string): AclRoleInput {
	return { id, name: fields.Name ?? "", description: fields.Description ?? "", ...grantsOf(fields) };
}

/** Returns a token's content. Fails for rules, which tokens had before Consul 1.4. */
export function tokenOf(fields: ReturnType<typeof tokenBody>, accessorId: string): AclTokenInput {
	if ((fields.Rules ?? "") !== "") throw new DiscoError("ACL_INVALID", "Rules cannot be specified for this token");
	return {
		accessorId,
		secretId: fields.SecretID ?? "",
		name: fields.Name ?? "",
		description: fields.Description ?? "",
		...grantsOf(fields),
		roles: (fields.Roles ?? []).map(referenceOf),
		local: fields.Local ?? false,
		...(fields.ExpirationTTL === undefined || fields.ExpirationTTL === 0
			? {}
			: { expiresAfterMs: fields.ExpirationTTL }),
		...(fields.ExpirationTime === undefined ? {} : { expiresMs: fields.ExpirationTime }),
		...(fields.AuthMethod === undefined ? {} : { authMethod: fields.AuthMethod }),
	};
}

export function authMethodOf(fields: ReturnType<typeof authMethodBody>, name: string): AclAuthMethodContent {
	return {
		name,
		type: fields.Type ?? "",
		displayName: fields.DisplayName ?? "",
		description: fields.Description ?? "",
		maxTokenTtlMs: fields.MaxTokenTTL ?? 0,
		tokenLocality: fields.TokenLocality ?? "",
		config: fields.Config ?? {},
	};
}

export function bindingRuleOf(fields: ReturnType<typeof bindingRuleBody>, id: string): AclBindingRuleContent {
	return {
		id,
		description: fields.Description ?? "",
		authMethod: fields.AuthMethod ?? "",
		selector: fields.Selector ?? "",
		bindType: fields.BindType ?? "",
		bindName: fields.BindName ?? "",
		bindVariable: fields.BindVars?.Name ?? "",
	};
}

function grantsOf(fields: Decoded<typeof grants>) {
	return {
		policies: (fields.Policies ?? []).map(referenceOf),
		serviceIdentities: (fields.ServiceIdentities ?? []).map((identity) => ({
			service: identity.ServiceName ?? "",
			datacenters: identity.Datacenters ?? [],
		})),
		nodeIdentities: (fields.NodeIdentities ?? []).map((identity) => ({
			node: identity.NodeName ?? "",
			datacenter: identity.Datacenter ?? "",
		})),
		templatedPolicies: (fields.TemplatedPolicies ?? []).map((policy) => ({
			template: policy.TemplateName ?? "",
			name: policy.TemplateVariables?.Name ?? "",
			datacenters: policy.Datacenters ?? [],
		})),
	};
}

/** The ID has priority, because clients send back both after the name has changed. */
function referenceOf({ ID: id = "", Name: name = "" }: ReturnType<typeof link>): AclReference {
	return id === "" ? { name } : { id };
}
