import type { AclTemplatedPolicy } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { commandGroup, requireArguments, simpleCommand } from "../../command.ts";
import { withClient } from "../../input/client-flags.ts";
import { aclNotFoundError, requireOption } from "./find.ts";
import { parseTemplateVariables } from "./grants-options.ts";
import { policyFormats } from "./policy.ts";
import { aclOutputFlags, fieldLines, printAclObject } from "./print.ts";
import { readTemplatedPolicies } from "./templated-policy-file.ts";

const nameFlag = { name: { kind: "string", usage: "Name of the templated policy", placeholder: "name" } } as const;

const list = simpleCommand({
	usage: "[options]",
	about: "Print the names of all templated policies.",
	flags: aclOutputFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const policies = await withClient(values, io, ({ acl }) => acl.templatedPolicies());
		return printAclObject(policies, values, io, {
			text: (all) =>
				Object.keys(all)
					.sort()
					.map((name) => `${name}\n`)
					.join(""),
		});
	},
});

const read = simpleCommand({
	usage: "-name NAME [options]",
	about: "Print what a templated policy is for, and the variables that it needs. With -meta, also print its rules.",
	examples: ["disco acl templated-policy read -name builtin/service -meta"],
	flags: { ...nameFlag, ...aclOutputFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const name = requireOption(values.name, "-name");
		const policy = await withClient(values, io, ({ acl }) => acl.templatedPolicy(name));
		if (policy === undefined) throw aclNotFoundError("templated policy", name);
		return printAclObject(policy, values, io, { text: formatTemplatedPolicy });
	},
});

const preview = simpleCommand({
	usage: "-name NAME | -file FILE [options]",
	about: "Print the policy that a templated policy expands to.",
	examples: ["disco acl templated-policy preview -name builtin/service -var name:web"],
	flags: {
		...nameFlag,
		var: { kind: "list", usage: "Variable, such as name:web", placeholder: "name:value" },
		file: { kind: "string", usage: "File with the templated policy and its variables", placeholder: "file" },
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const { name, variables } = await selectTemplate(values);
		const policy = await withClient(values, io, ({ acl }) => acl.previewTemplatedPolicy(name, variables));
		return printAclObject(policy, values, io, policyFormats);
	},
});

export const templatedPolicy = commandGroup("Show the built-in policy templates.", {
	list: { summary: "Print the names of all templated policies", load: async () => list },
	preview: { summary: "Print the policy that a templated policy expands to", load: async () => preview },
	read: { summary: "Print a templated policy", load: async () => read },
});

/** Returns the templated policy and its variables, from either `-name` and `-var`, or `-file`. */
async function selectTemplate(values: {
	readonly name?: string;
	readonly var?: readonly string[];
	readonly file?: string;
}): Promise<{ readonly name: string; readonly variables: { readonly Name?: string } }> {
	if (values.file === undefined) {
		return { name: requireOption(values.name, "-name or -file"), variables: parseTemplateVariables(values.var ?? []) };
	}

	const [policy, another] = await readTemplatedPolicies(values.file);
	if (policy === undefined || another !== undefined) {
		throw new DiscoError("ARGUMENT_INVALID", `${values.file} has more than one templated policy; use -name`);
	}
	return { name: policy.TemplateName, variables: policy.TemplateVariables ?? {} };
}

function formatTemplatedPolicy(policy: AclTemplatedPolicy, showsMeta: boolean): string {
	const { TemplateName: name, Schema: schema, Template: rules, Description: about = "" } = policy;
	const needsName = schema !== "";
	const fields = [
		["Name", name],
		["Description", about],
		["Input variables", needsName ? "name" : "None"],
		["Example usage", `disco acl token create -templated-policy ${name}${needsName ? " -var name:web" : ""}`],
	] as const;

	const schemaText = needsName ? `Schema:\n${schema}\n` : "";
	const details = showsMeta ? `${schemaText}Raw Template:\n${rules.trim()}\n` : "";
	return `${fieldLines(fields, 17)}${details}`;
}
