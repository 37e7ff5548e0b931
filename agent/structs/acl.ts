import { type Decoder, isZero } from "../../lib/json/index.ts";
import type {
	AclAuthMethodContent,
	AclAuthMethodRecord,
	AclBindingRuleContent,
	AclBindingRuleRecord,
	AclGrants,
	AclPolicyContent,
	AclPolicyRecord,
	AclRoleRecord,
	AclTokenRecord,
	Indexed,
} from "../state/index.ts";
import { emptyAsNull, hash, omittedWhenEmpty, settings, templateVariable } from "./acl-forms.ts";
import { durationText, nanoseconds } from "./durations.ts";
import { defineFields, type Form, field, optional, unused } from "./fields.ts";
import { boolean, indexFields, recordsForm, text, textsOrNull } from "./forms.ts";
import { recordDecoder, withZeroDefaults } from "./input.ts";
import { recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";
import { recordContent } from "./new-record.ts";
import { serverTime, timeOrNull } from "./times.ts";

/** A reference from a token or role to a policy or role. */
interface Link {
	readonly id: string;
	readonly name: string;
}

/** Links to policies or roles. In requests, either the ID or the name may be empty. */
export type LinksMessage = readonly Link[] | null;

interface Hashed {
	readonly hash: Uint8Array | null;
}

/** A policy as it appears in responses and in messages between agents. */
export interface PolicyMessage extends AclPolicyRecord, Hashed {}

/** A role, or a request to write one. */
export interface RoleMessage extends Omit<AclRoleRecord, "policies">, Hashed {
	readonly policies: LinksMessage;
}

/** A token, or a request to write one. */
export interface TokenMessage extends Omit<AclTokenRecord, "policies" | "roles" | "createdMs">, Hashed {
	readonly policies: LinksMessage;
	readonly roles: LinksMessage;
	/** Present only in requests. */
	readonly expiresAfterMs?: number;
	readonly createdMs?: number;
}

/** Returns a field that responses omit if it is empty. */
function unlessEmpty<Value>(name: string, form: Form<Value>) {
	return field<Value, string>(name, form, { omits: isZero });
}

/** Fields that Consul Enterprise clients send. Requests may contain them, but they are ignored. */
const accepts = ["Namespace", "Partition"];

const datacenterList = emptyAsNull(textsOrNull);
const datacenters = unlessEmpty("Datacenters", datacenterList);
const hashAndIndexFields = { hash: field("Hash", hash), ...indexFields };

const linkFields = defineFields<Link>()({ id: field("ID", text), name: field("Name", text) });
const links = recordsForm<Link>(linkFields, { ignoreUnknown: true });

type ServiceIdentity = AclGrants["serviceIdentities"][number];
const serviceIdentities = recordsForm<ServiceIdentity>(
	defineFields<ServiceIdentity>()({ service: field("ServiceName", text), datacenters }),
);

type NodeIdentity = AclGrants["nodeIdentities"][number];
const nodeIdentities = recordsForm<NodeIdentity>(
	defineFields<NodeIdentity>()({ node: field("NodeName", text), datacenter: field("Datacenter", text) }),
);

type TemplatedPolicy = AclGrants["templatedPolicies"][number];
const templatedPolicies = recordsForm<TemplatedPolicy>(
	defineFields<TemplatedPolicy>()({
		templateId: unused("TemplateID", text),
		template: field("TemplateName", text),
		name: unlessEmpty("TemplateVariables", templateVariable),
		datacenters,
	}),
	{ ignoreUnknown: true },
);

const identityFields = {
	serviceIdentities: unlessEmpty("ServiceIdentities", emptyAsNull(serviceIdentities)),
	nodeIdentities: unlessEmpty("NodeIdentities", emptyAsNull(nodeIdentities)),
	templatedPolicies: unlessEmpty("TemplatedPolicies", omittedWhenEmpty(emptyAsNull(templatedPolicies))),
};

const policyFields = defineFields<PolicyMessage>()({
	id: field("ID", text),
	name: field("Name", text),
	description: field("Description", text),
	rules: field("Rules", text),
	datacenters,
	...hashAndIndexFields,
});

const roleFields = defineFields<RoleMessage>()({
	id: field("ID", text),
	name: field("Name", text),
	description: field("Description", text),
	policies: unlessEmpty("Policies", links),
	...identityFields,
	...hashAndIndexFields,
});

const tokenFields = defineFields<TokenMessage>()({
	accessorId: field("AccessorID", text),
	secretId: field("SecretID", text),
	name: unlessEmpty("Name", omittedWhenEmpty(text)),
	description: field("Description", text),
	policies: unlessEmpty("Policies", links),
	roles: unlessEmpty("Roles", links),
	...identityFields,
	local: field("Local", boolean),
	authMethod: unlessEmpty("AuthMethod", text),
	expiresMs: optional("ExpirationTime", timeOrNull),
	expiresAfterMs: optional("ExpirationTTL", nanoseconds),
	createdMs: optional("CreateTime", serverTime),
	...hashAndIndexFields,
});

const authMethodFields = defineFields<AclAuthMethodRecord>()({
	name: field("Name", text),
	type: field("Type", text),
	displayName: unlessEmpty("DisplayName", text),
	description: unlessEmpty("Description", text),
	maxTokenTtlMs: unlessEmpty("MaxTokenTTL", durationText),
	tokenLocality: unlessEmpty("TokenLocality", text),
	config: field("Config", settings),
	...indexFields,
});

const bindingRuleFields = defineFields<AclBindingRuleRecord>()({
	id: field("ID", text),
	description: field("Description", text),
	authMethod: field("AuthMethod", text),
	selector: field("Selector", text),
	bindType: field("BindType", text),
	bindName: field("BindName", text),
	bindVariable: unlessEmpty("BindVars", omittedWhenEmpty(templateVariable)),
	...indexFields,
});

export const policyMsgpack = recordMsgpack<PolicyMessage>(policyFields);
export const roleMsgpack = recordMsgpack<RoleMessage>(roleFields);
export const tokenMsgpack = recordMsgpack<TokenMessage>(tokenFields);
export const authMethodMsgpack = recordMsgpack<AclAuthMethodRecord>(authMethodFields);
export const bindingRuleMsgpack = recordMsgpack<AclBindingRuleRecord>(bindingRuleFields);

export const policyJson = recordJson<PolicyMessage>(policyFields);
/**
 * Encodes a policy for list responses. They omit the rules, and show the datacenters as `null` if the policy is valid
 * in all of them.
 */
export const listedPolicyJson = recordJson<PolicyMessage>({
	...withoutField(policyFields, "rules"),
	datacenters: field("Datacenters", datacenterList),
});
export const roleJson = recordJson<RoleMessage>(roleFields);
export const tokenJson = recordJson<TokenMessage>(tokenFields);

/** The fields of an auth method in the order of Consul's responses, which begin with `MaxTokenTTL`. */
const authMethodResponseFields = {
	maxTokenTtlMs: authMethodFields.maxTokenTtlMs,
	...withoutField(authMethodFields, "maxTokenTtlMs"),
};
export const authMethodJson = recordJson<AclAuthMethodRecord>(authMethodResponseFields);
/** Encodes an auth method for list responses, which omit its settings. */
export const listedAuthMethodJson = recordJson<AclAuthMethodRecord>(withoutField(authMethodResponseFields, "config"));
export const bindingRuleJson = recordJson<AclBindingRuleRecord>(bindingRuleFields);

export const policyInput: Decoder<AclPolicyContent> = withZeroDefaults(
	recordDecoder(policyFields, { accepts }),
	recordContent(withoutHash(policyMsgpack.zero)),
);

export const roleInput: Decoder<RoleMessage> = withZeroDefaults(
	recordDecoder(roleFields, { accepts }),
	roleMsgpack.zero,
);

/**
 * Decodes only the fields that are present in the request. It also accepts `Rules`, which tokens had before Consul 1.4.
 */
export const tokenInput: Decoder<Partial<TokenMessage & { readonly rules: string }>> = recordDecoder(
	{ ...tokenFields, rules: field("Rules", text) },
	{ accepts: ["AuthMethodNamespace", "Legacy", ...accepts] },
);

export const authMethodInput: Decoder<AclAuthMethodContent> = withZeroDefaults(
	recordDecoder(authMethodFields, { accepts: ["NamespaceRules", "Hash", ...accepts] }),
	recordContent(authMethodMsgpack.zero),
);

export const bindingRuleInput: Decoder<AclBindingRuleContent> = withZeroDefaults(
	recordDecoder(bindingRuleFields, { accepts: ["Hash", ...accepts] }),
	recordContent(bindingRuleMsgpack.zero),
);

export function withoutHash<Message extends Hashed & Indexed>(message: Message): Omit<Message, "hash"> {
	return withoutField(message, "hash");
}

function withoutField<Item, Name extends keyof Item>(item: Item, name: Name): Omit<Item, Name> {
	const { [name]: _, ...others } = item;
	return others;
}
