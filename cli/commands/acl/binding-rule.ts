import type { AclBindingRule, AclBindingRuleRequest, Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { commandGroup, requireArguments, simpleCommand } from "../../command.ts";
import { serverFlags, withClient } from "../../input/client-flags.ts";
import { aclNotFoundError, requireOption, resolveBindingRuleId } from "./find.ts";
import { parseTemplateVariables } from "./grants-options.ts";
import { aclOutputFlags, fieldLines, indentLines, metaFields, printAclObject } from "./print.ts";

const bindTypes = ["service", "node", "role", "policy", "templated-policy"] as const;

/** The options that `create` and `update` share. */
const contentFlags = {
	"bind-type": {
		kind: "string",
		usage: "What to grant: service (default), node, role, policy or templated-policy",
		placeholder: "type",
	},
	"bind-name": {
		kind: "string",
		usage: `Name of the service, node, role or policy to grant; $\{...} inserts the caller's attributes`,
		placeholder: "name",
	},
	"bind-vars": { kind: "list", usage: "Variable of the templated policy, such as name=web", placeholder: "name=value" },
	selector: { kind: "string", usage: "Condition on the caller's attributes (default: none)", placeholder: "filter" },
	description: { kind: "string", usage: "Description", placeholder: "text" },
} as const;

const idFlag = {
	id: { kind: "string", usage: "ID of the binding rule, or a unique prefix", placeholder: "id" },
} as const;

const create = simpleCommand({
	usage: "-method NAME -bind-name NAME [options]",
	about: "Create a binding rule, which grants permissions to programs that log in with an auth method.",
	examples: ["disco acl binding-rule create -method ci -bind-type role -bind-name web -selector value.app==web"],
	flags: {
		method: { kind: "string", usage: "Name of the auth method", placeholder: "name" },
		...contentFlags,
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const AuthMethod = requireOption(values.method, "-method");
		requireOption(values["bind-name"], "-bind-name");
		const rule = { AuthMethod, BindType: "service", ...parseRuleFields(values) } as const;
		return printAclObject(await withClient(values, io, ({ acl }) => acl.createBindingRule(rule)), values, io, {
			text: formatRule,
		});
	},
});

const read = simpleCommand({
	usage: "-id ID [options]",
	about: "Print a binding rule.",
	flags: { ...idFlag, ...aclOutputFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const id = requireOption(values.id, "-id");
		return printAclObject(await withClient(values, io, (client) => readBindingRule(client, id)), values, io, {
			text: formatRule,
		});
	},
});

const update = simpleCommand({
	usage: "-id ID [options]",
	about: "Change a binding rule. Options that are not given keep their value.",
	flags: {
		...idFlag,
		...contentFlags,
		"no-merge": { kind: "bool", usage: "Clear omitted fields instead of keeping them" },
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const id = requireOption(values.id, "-id");
		const isReplaced = values["no-merge"] === true;
		if (isReplaced) requireOption(values["bind-name"], "-bind-name");

		const updated = await withClient(values, io, async (client) => {
			// The indexes are destructured only to leave them out of the update.
			const { ID, CreateIndex, ModifyIndex, ...current } = await readBindingRule(client, id);
			const unchangedFields = isReplaced ? { AuthMethod: current.AuthMethod, BindType: "service" as const } : current;
			return client.acl.updateBindingRule(ID, { ...unchangedFields, ...parseRuleFields(values) });
		});
		return printAclObject(updated, values, io, { text: formatRule });
	},
});

const remove = simpleCommand({
	usage: "-id ID [options]",
	about: "Delete a binding rule. Existing tokens are not affected.",
	flags: { ...idFlag, ...serverFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const idPrefix = requireOption(values.id, "-id");

		const id = await withClient(values, io, async (client) => {
			const fullId = await resolveBindingRuleId(client, idPrefix);
			await client.acl.deleteBindingRule(fullId);
			return fullId;
		});
		io.stdout(`Deleted: binding rule ${id}\n`);
		return 0;
	},
});

const list = simpleCommand({
	usage: "[options]",
	about: "Print the binding rules.",
	flags: {
		method: { kind: "string", usage: "Print only the rules of this auth method", placeholder: "name" },
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const filter = values.method === undefined ? {} : { authMethod: values.method };
		const rules = await withClient(
			values,
			io,
			async ({ acl }, options) => (await acl.bindingRules({ ...options, ...filter })).value,
		);
		return printAclObject(rules, values, io, { text: formatRules });
	},
});

export const bindingRule = commandGroup("Manage binding rules, which grant permissions to programs that log in.", {
	create: { summary: "Create a binding rule", load: async () => create },
	delete: { summary: "Delete a binding rule", load: async () => remove },
	list: { summary: "Print the binding rules", load: async () => list },
	read: { summary: "Print a binding rule", load: async () => read },
	update: { summary: "Change a binding rule", load: async () => update },
});

/** Returns the fields of a binding rule that the options set. */
function parseRuleFields(values: {
	readonly "bind-type"?: string;
	readonly "bind-name"?: string;
	readonly "bind-vars"?: readonly string[];
	readonly selector?: string;
	readonly description?: string;
}): AclBindingRuleRequest {
	const fields = {
		BindType: values["bind-type"],
		BindName: values["bind-name"],
		BindVars: values["bind-vars"] === undefined ? undefined : parseTemplateVariables(values["bind-vars"]),
		Selector: values.selector,
		Description: values.description,
	};

	if (fields.BindType !== undefined && !bindTypes.some((each) => each === fields.BindType)) {
		const known = bindTypes.join(", ");
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -bind-type: invalid value "${fields.BindType}"; expected one of ${known}`,
		);
	}
	return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

async function readBindingRule(client: Client, idPrefix: string): Promise<AclBindingRule> {
	const id = await resolveBindingRuleId(client, idPrefix);
	const { value } = await client.acl.bindingRule(id);
	if (value === undefined) throw aclNotFoundError("binding rule", id);
	return value;
}

function formatRule(rule: AclBindingRule, showsMeta: boolean): string {
	return fieldLines([["ID", rule.ID], ...ruleFields(rule, showsMeta)], 14);
}

function formatRules(rules: readonly AclBindingRule[], showsMeta: boolean): string {
	return rules
		.map((rule) => `${rule.ID}:\n${indentLines(fieldLines(ruleFields(rule, showsMeta), 14), "   ")}`)
		.join("");
}

function ruleFields(rule: AclBindingRule, showsMeta: boolean): readonly (readonly [string, string])[] {
	const variable = rule.BindVars?.Name;
	return [
		["AuthMethod", rule.AuthMethod],
		["Description", rule.Description],
		["BindType", rule.BindType],
		["BindName", rule.BindName],
		...(variable === undefined ? [] : [["BindVars", `Name: ${variable}`] as const]),
		["Selector", rule.Selector],
		...metaFields(rule, showsMeta),
	];
}
