import type { AclBindingRule, AclBindingRuleRequest, Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { commandGroup, requireArguments, simpleCommand } from "../../command.ts";
import { serverFlags, withClient } from "../../input/client-flags.ts";
import { bindingRuleId, requireOption, unknown } from "./find.ts";
import { templateVariables } from "./grants-options.ts";
import { fieldLines, indented, metaFields, show, shownFlags } from "./shown.ts";

const bindTypes = ["service", "node", "role", "policy", "templated-policy"] as const;

const contentFlags = {
	"bind-type": {
		kind: "string",
		usage: "What to grant: service (default), node, role, policy or templated-policy",
		placeholder: "type",
	},
	"bind-name": {
		kind: "string",
		usage: `Name of what is granted; $\{...} inserts the caller's attributes`,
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
	examples: [
		"disco acl binding-rule create -method ci -bind-type role -bind-name deploy -selector 'value.project==web'",
	],
	flags: {
		method: { kind: "string", usage: "Name of the auth method", placeholder: "name" },
		...contentFlags,
		...shownFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const AuthMethod = requireOption(values.method, "-method");
		requireOption(values["bind-name"], "-bind-name");
		const rule = { AuthMethod, BindType: "service", ...contentOf(values) } as const;
		return show(await withClient(values, io, ({ acl }) => acl.createBindingRule(rule)), values, io, { text: ruleText });
	},
});

const read = simpleCommand({
	usage: "-id ID [options]",
	about: "Print a binding rule.",
	flags: { ...idFlag, ...shownFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const id = requireOption(values.id, "-id");
		return show(await withClient(values, io, (client) => withId(client, id)), values, io, { text: ruleText });
	},
});

const update = simpleCommand({
	usage: "-id ID [options]",
	about: "Change a binding rule. Options that are not given keep their value.",
	flags: {
		...idFlag,
		...contentFlags,
		"no-merge": { kind: "bool", usage: "Clear omitted fields instead of keeping them" },
		...shownFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const id = requireOption(values.id, "-id");
		const isReplaced = values["no-merge"] === true;
		if (isReplaced) requireOption(values["bind-name"], "-bind-name");

		const changed = await withClient(values, io, async (client) => {
			const { ID, CreateIndex, ModifyIndex, ...present } = await withId(client, id);
			const kept = isReplaced ? { AuthMethod: present.AuthMethod, BindType: "service" as const } : present;
			return client.acl.updateBindingRule(ID, { ...kept, ...contentOf(values) });
		});
		return show(changed, values, io, { text: ruleText });
	},
});

const remove = simpleCommand({
	usage: "-id ID [options]",
	about: "Delete a binding rule. Existing tokens are not affected.",
	flags: { ...idFlag, ...serverFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const given = requireOption(values.id, "-id");

		const id = await withClient(values, io, async (client) => {
			const wanted = await bindingRuleId(client, given);
			await client.acl.deleteBindingRule(wanted);
			return wanted;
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
		...shownFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const filter = values.method === undefined ? {} : { authMethod: values.method };
		const rules = await withClient(
			values,
			io,
			async ({ acl }, options) => (await acl.bindingRules({ ...options, ...filter })).value,
		);
		return show(rules, values, io, { text: rulesText });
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
function contentOf(values: {
	readonly "bind-type"?: string;
	readonly "bind-name"?: string;
	readonly "bind-vars"?: readonly string[];
	readonly selector?: string;
	readonly description?: string;
}): AclBindingRuleRequest {
	const given = {
		BindType: values["bind-type"],
		BindName: values["bind-name"],
		BindVars: values["bind-vars"] === undefined ? undefined : templateVariables(values["bind-vars"]),
		Selector: values.selector,
		Description: values.description,
	};

	if (given.BindType !== undefined && !bindTypes.some((each) => each === given.BindType)) {
		const known = bindTypes.join(", ");
		throw new DiscoError("FLAG_VALUE_INVALID", `option -bind-type: "${given.BindType}" is not one of ${known}`);
	}
	return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
}

async function withId(client: Client, given: string): Promise<AclBindingRule> {
	const id = await bindingRuleId(client, given);
	const { value } = await client.acl.bindingRule(id);
	if (value === undefined) throw unknown("binding rule", id);
	return value;
}

function ruleText(rule: AclBindingRule, meta: boolean): string {
	return fieldLines([["ID", rule.ID], ...ruleFields(rule, meta)], 14);
}

function rulesText(rules: readonly AclBindingRule[], meta: boolean): string {
	return rules.map((rule) => `${rule.ID}:\n${indented(fieldLines(ruleFields(rule, meta), 14), "   ")}`).join("");
}

function ruleFields(rule: AclBindingRule, meta: boolean): readonly (readonly [string, string])[] {
	const variable = rule.BindVars?.Name;
	return [
		["AuthMethod", rule.AuthMethod],
		["Description", rule.Description],
		["BindType", rule.BindType],
		["BindName", rule.BindName],
		...(variable === undefined ? [] : [["BindVars", `Name: ${variable}`] as const]),
		["Selector", rule.Selector],
		...metaFields(rule, meta),
	];
}
