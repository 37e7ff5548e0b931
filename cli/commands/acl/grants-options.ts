import type {
	AclGrants,
	AclLink,
	AclNodeIdentity,
	AclServiceIdentity,
	AclTemplatedPolicyLink,
	Client,
} from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { FlagSpecs } from "../../../lib/options/flags.ts";
import { resolvePolicyId } from "./find.ts";
import { readTemplatedPolicies } from "./templated-policy-file.ts";

const identityForm = "NAME or NAME:DATACENTER,...";

/** The options that grant permissions to a token or role. Options of the kind `list` can be repeated. */
export const grantsFlags = {
	"policy-id": { kind: "list", usage: "ID of a policy, or a unique prefix", placeholder: "id" },
	"policy-name": { kind: "list", usage: "Name of a policy", placeholder: "name" },
	"service-identity": {
		kind: "list",
		usage: `Grant permission to register this service and to discover all others: ${identityForm}`,
		placeholder: "service",
	},
	"node-identity": {
		kind: "list",
		usage: "Grant the permissions that this node's agent needs: NAME:DATACENTER",
		placeholder: "node",
	},
	"templated-policy": {
		kind: "list",
		usage: "Built-in policy, such as builtin/dns or disco/registrator",
		placeholder: "name",
		aliases: ["template"],
	},
	var: { kind: "list", usage: "Variable of the templated policy, such as name:web", placeholder: "name:value" },
	"templated-policy-file": { kind: "string", usage: "File with templated policies and variables", placeholder: "file" },
} as const satisfies FlagSpecs;

export interface GrantsValues {
	readonly "policy-id"?: readonly string[];
	readonly "policy-name"?: readonly string[];
	readonly "service-identity"?: readonly string[];
	readonly "node-identity"?: readonly string[];
	readonly "templated-policy"?: readonly string[];
	readonly var?: readonly string[];
	readonly "templated-policy-file"?: string;
}

/** Returns the policies, identities and templated policies that the options grant. Kinds without any are left out. */
export async function resolveGrants(client: Client, values: GrantsValues): Promise<AclGrants> {
	const templated = await readTemplatedPolicyOptions(values);
	const grants = {
		Policies: [
			...(values["policy-name"] ?? []).map((name): AclLink => ({ Name: name })),
			...(await Promise.all(
				(values["policy-id"] ?? []).map(async (id) => ({ ID: await resolvePolicyId(client, id) })),
			)),
		],
		ServiceIdentities: (values["service-identity"] ?? []).map(parseServiceIdentity),
		NodeIdentities: (values["node-identity"] ?? []).map(parseNodeIdentity),
		TemplatedPolicies: templated,
	};

	return Object.fromEntries(Object.entries(grants).filter(([, items]) => items.length > 0));
}

/** Fails unless the options grant something, because a token or role without permissions is probably a mistake. */
export function requireGrants(grants: object, objectKind: string): void {
	if (Object.keys(grants).length > 0) return;
	throw new DiscoError(
		"ARGUMENT_INVALID",
		`the ${objectKind} would have no permissions; add a policy, an identity or a templated policy (use -h to list the options)`,
	);
}

function parseServiceIdentity(text: string): AclServiceIdentity {
	const [name = "", datacenters, ...extraParts] = text.split(":");
	if (name === "" || extraParts.length > 0) throw malformedOptionError("service-identity", text, identityForm);
	return { ServiceName: name, ...(datacenters === undefined ? {} : { Datacenters: datacenters.split(",") }) };
}

function parseNodeIdentity(text: string): AclNodeIdentity {
	const [name = "", datacenter = "", ...extraParts] = text.split(":");
	if (name === "" || datacenter === "" || extraParts.length > 0)
		throw malformedOptionError("node-identity", text, "NAME:DATACENTER");
	return { NodeName: name, Datacenter: datacenter };
}

async function readTemplatedPolicyOptions(values: GrantsValues): Promise<readonly AclTemplatedPolicyLink[]> {
	const { "templated-policy": names = [], "templated-policy-file": file } = values;
	const variables = parseTemplateVariables(values.var ?? []);
	if (variables.Name !== undefined && names.length === 0) {
		throw new DiscoError("ARGUMENT_INVALID", "-var needs -templated-policy");
	}

	return [
		...names.map((TemplateName) => ({
			TemplateName,
			...(variables.Name === undefined ? {} : { TemplateVariables: variables }),
		})),
		...(file === undefined ? [] : await readTemplatedPolicies(file)),
	];
}

/**
 * Parses the values of `-var`, which have the form `name:VALUE`, because `name` is the only variable that templated
 * policies have. The last value wins.
 */
export function parseTemplateVariables(assignments: readonly string[]): { readonly Name?: string } {
	let name: string | undefined;
	for (const each of assignments) {
		const [, value] = /^name[:=](.+)$/i.exec(each) ?? [];
		if (value === undefined) throw malformedOptionError("var", each, "name:VALUE");
		name = value;
	}
	return name === undefined ? {} : { Name: name };
}

function malformedOptionError(option: string, text: string, form: string): DiscoError {
	return new DiscoError("FLAG_VALUE_INVALID", `option -${option}: "${text}" must have the form ${form}`);
}
