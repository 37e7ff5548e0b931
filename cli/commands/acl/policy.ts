import type { AclPolicy, AclPolicyRequest, Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { decodeText } from "../../../lib/text/index.ts";
import { type CommandIo, commandGroup, isCompatible, requireArguments, simpleCommand } from "../../command.ts";
import { serverFlags, withClient } from "../../input/client-flags.ts";
import { readDataArgument } from "../../input/data-argument.ts";
import { readOrFail, requireOption, resolvePolicyId } from "./find.ts";
import { aclOutputFlags, fieldLines, indentLines, metaFields, printAclObject } from "./print.ts";

const rulesBytesMax = 1024 * 1024;

/** The options that `create` and `update` share. */
const contentFlags = {
	description: { kind: "string", usage: "Description", placeholder: "text" },
	rules: { kind: "string", usage: "Rules in HCL or JSON; @FILE, or - for standard input", placeholder: "rules" },
	"valid-datacenter": {
		kind: "list",
		usage: "Datacenter where the policy applies (default: all); can be repeated",
		placeholder: "name",
	},
} as const;

const selectFlags = {
	id: { kind: "string", usage: "ID of the policy, or a unique prefix", placeholder: "id" },
	name: { kind: "string", usage: "Name of the policy", placeholder: "name" },
} as const;

const create = simpleCommand({
	usage: "-name NAME [options]",
	about: "Create a policy. Its rules define what tokens with the policy may read and write.",
	examples: [
		"disco acl policy create -name web -rules @web.hcl",
		`disco acl policy create -name metrics -rules 'agent_prefix "" { policy = "read" }'`,
	],
	flags: {
		name: { kind: "string", usage: "Name of the new policy", placeholder: "name" },
		...contentFlags,
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const Name = requireOption(values.name, "-name");
		const policy = { Name, ...(await readPolicyFields(values, io)) };
		return printAclObject(
			await withClient(values, io, ({ acl }) => acl.createPolicy(policy)),
			values,
			io,
			policyFormats,
		);
	},
});

const read = simpleCommand({
	usage: "-id ID | -name NAME [options]",
	about: "Print a policy.",
	examples: ["disco acl policy read -name web"],
	flags: { ...selectFlags, ...aclOutputFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		return printAclObject(
			await withClient(values, io, (client) => readSelectedPolicy(client, values)),
			values,
			io,
			policyFormats,
		);
	},
});

const update = simpleCommand({
	usage: "-id ID | -name NAME [options]",
	about:
		"Change a policy. Options that are not given keep their value. To rename it, select it with -id and give the new name with -name.",
	examples: [
		"disco acl policy update -name web -rules @web.hcl",
		"disco acl policy update -id 7090591a -name web-read",
	],
	flags: {
		...selectFlags,
		...contentFlags,
		"no-merge": { kind: "bool", usage: "Clear omitted fields instead of keeping them" },
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const content = await readPolicyFields(values, io);
		const updated = await withClient(values, io, async (client) => {
			const current = await readSelectedPolicy(client, values);
			const { Name, Description, Rules = "", Datacenters = null } = current;
			const unchangedFields = values["no-merge"] === true ? {} : { Description, Rules, Datacenters };
			return client.acl.updatePolicy(current.ID, { Name: values.name ?? Name, ...unchangedFields, ...content });
		});
		return printAclObject(updated, values, io, policyFormats);
	},
});

const remove = simpleCommand({
	usage: "-id ID | -name NAME [options]",
	about: "Delete a policy. Tokens and roles lose its rules immediately.",
	flags: { ...selectFlags, ...serverFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const id = await withClient(values, io, async (client) => {
			const fullId =
				values.id === undefined
					? (await readSelectedPolicy(client, values)).ID
					: await resolvePolicyId(client, values.id);
			await client.acl.deletePolicy(fullId);
			return fullId;
		});
		io.stdout(`Deleted: policy ${id}\n`);
		return 0;
	},
});

const list = simpleCommand({
	usage: "[options]",
	about: "Print all policies without their rules.",
	flags: aclOutputFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const policies = await withClient(values, io, async ({ acl }, options) => (await acl.policies(options)).value);
		return printAclObject(policies, values, io, { text: formatPolicies });
	},
});

export const policy = commandGroup("Manage policies, which are sets of rules.", {
	create: { summary: "Create a policy", load: async () => create },
	delete: { summary: "Delete a policy", load: async () => remove },
	list: { summary: "Print all policies", load: async () => list },
	read: { summary: "Print a policy", load: async () => read },
	update: { summary: "Change a policy", load: async () => update },
});

/** Returns the fields of a policy that the options set. */
async function readPolicyFields(
	values: { readonly description?: string; readonly rules?: string; readonly "valid-datacenter"?: readonly string[] },
	io: CommandIo,
): Promise<AclPolicyRequest> {
	const { description, rules, "valid-datacenter": datacenters } = values;
	return {
		...(description === undefined ? {} : { Description: description }),
		...(rules === undefined ? {} : { Rules: await readRules(rules, io) }),
		...(datacenters === undefined ? {} : { Datacenters: datacenters }),
	};
}

/**
 * Reads the `-rules` option. An empty file or empty standard input is rejected (except in compatibility mode), because
 * it usually comes from a failed command and would revoke all of the policy's permissions. An explicit `-rules ''` is
 * accepted.
 */
async function readRules(option: string, io: CommandIo): Promise<string> {
	const rules = decodeText(await readDataArgument(option, io, { maxBytes: rulesBytesMax }), "option -rules");
	if (rules.trim() !== "" || option.trim() === "" || isCompatible(io)) return rules;

	const source = option === "-" ? "standard input" : option.slice(1);
	throw new DiscoError(
		"ARGUMENT_INVALID",
		`option -rules: ${source} is empty, so nothing was changed; for a policy without rules, use -rules ''`,
	);
}

/** Reads the policy that `-id` or `-name` selects. */
async function readSelectedPolicy(
	client: Client,
	{ id, name }: { readonly id?: string; readonly name?: string },
): Promise<AclPolicy> {
	if (id !== undefined) {
		const fullId = await resolvePolicyId(client, id);
		return readOrFail(client, "policy", fullId, async () => (await client.acl.policy(fullId)).value);
	}

	if (name === undefined) throw new DiscoError("ARGUMENT_INVALID", "no policy given; add -id or -name");
	return readOrFail(client, "policy", name, async () => (await client.acl.policyByName(name)).value);
}

/** The text and JSON formats of a policy, for `printAclObject`. */
export const policyFormats = {
	text: (policy: AclPolicy, showsMeta: boolean) => {
		const fields = [
			["ID", policy.ID],
			["Name", policy.Name],
			["Description", policy.Description],
			["Datacenters", (policy.Datacenters ?? []).join(", ")],
			...metaFields(policy, showsMeta),
		] as const;
		return `${fieldLines(fields, 14)}Rules:\n${policy.Rules ?? ""}\n`;
	},

	json: (policy: AclPolicy) => {
		// Always include `Rules` and `Datacenters`, and put the fields in a fixed order.
		const { ID, Name, Description, Rules = "", Datacenters = null, ...otherFields } = policy;
		return { ID, Name, Description, Rules, Datacenters, ...otherFields };
	},
};

function formatPolicies(policies: readonly AclPolicy[], showsMeta: boolean): string {
	return policies
		.map((policy) => {
			const fields = [
				["ID", policy.ID],
				["Description", policy.Description],
				["Datacenters", (policy.Datacenters ?? []).join(", ")],
				...metaFields(policy, showsMeta),
			] as const;
			return `${policy.Name}:\n${indentLines(fieldLines(fields, 14), "   ")}`;
		})
		.join("");
}
