import { nodeIdentityRules, policyTemplates, serviceIdentityRules } from "../../../agent/security/policy/index.ts";
import type { AclPolicy, AclRole, AclToken } from "../../../client/index.ts";
import { formatDatacenters, formatGrants } from "./grants-text.ts";
import { policyFormats } from "./policy.ts";
import { fieldLines, formatGoTime, indentLines, metaFields } from "./print.ts";

const labelWidth = 18;

/** The text and JSON formats of a token, for `printAclObject`. */
export const tokenFormats = { text: formatToken, json: tokenJson };

function formatToken(token: AclToken, showsMeta: boolean): string {
	return fieldLines(tokenFields(token, showsMeta), labelWidth) + formatGrants(token);
}

/** Returns a token with its fields in the order in which Consul's CLI prints them. */
function tokenJson({ CreateIndex, ModifyIndex, ...token }: AclToken): object {
	return { CreateIndex, ModifyIndex, ...token };
}

/**
 * The formats of a list of tokens. Consul's list has a `Legacy` field, so it is printed too, although it is always
 * false.
 */
export const tokenListFormats = {
	text: (tokens: readonly AclToken[], showsMeta: boolean) =>
		tokens.map((token) => formatListEntry(token, showsMeta)).join("\n"),
	json: (tokens: readonly AclToken[]) => tokens.map((token) => ({ ...tokenJson(token), Legacy: false })),
};

function formatListEntry(token: AclToken, showsMeta: boolean): string {
	// In a list, the fields from `-meta` come after `Legacy`.
	const fields = [...tokenFields(token), ["Legacy", "false"] as const, ...metaFields(token, showsMeta)];
	return fieldLines(fields, labelWidth) + formatGrants(token);
}

function tokenFields(token: AclToken, showsMeta = false): readonly (readonly [string, string])[] {
	return [
		["AccessorID", token.AccessorID],
		["SecretID", token.SecretID],
		...(token.Name === undefined ? [] : [["Name", token.Name] as const]),
		["Description", token.Description],
		["Local", String(token.Local)],
		...(token.AuthMethod === undefined ? [] : [["Auth Method", token.AuthMethod] as const]),
		["Create Time", formatGoTime(token.CreateTime)],
		...(token.ExpirationTime === undefined ? [] : [["Expiration Time", formatGoTime(token.ExpirationTime)] as const]),
		...metaFields(token, showsMeta),
	];
}

/** The formats for `acl token read -expanded`. */
export const expandedTokenFormats = { text: formatExpandedToken, json: expandedJson };

/** Formats a token together with the rules of its policies, identities and roles. */
function formatExpandedToken(token: AclToken, showsMeta: boolean): string {
	const policies = new Map((token.ExpandedPolicies ?? []).map((policy) => [policy.ID, policy]));
	const roles = (token.ExpandedRoles ?? []).map(
		(role) =>
			`\tRole Name: ${role.Name}\n\t\tID: ${role.ID}\n\t\tDescription: ${role.Description}\n${indentLines(formatGrantRules(role, policies), "\t\t")}`,
	);

	return [
		fieldLines(tokenFields(token, showsMeta), labelWidth),
		formatGrantRules(token, policies),
		...(roles.length === 0 ? [] : [`Roles:\n${roles.join("")}`]),
		`Defaults when no rule matches (from agent ${token.ResolvedByAgent ?? ""}):\n`,
		fieldLines(
			[
				["Default Policy", token.AgentACLDefaultPolicy ?? ""],
				["Down Policy", token.AgentACLDownPolicy ?? ""],
			],
			labelWidth,
		),
	].join("");
}

/**
 * Formats the policies and identities of a token or role, each with its rules. `policies` holds the full policies by
 * ID.
 */
function formatGrantRules(grants: AclToken | AclRole, policies: ReadonlyMap<string, AclPolicy>): string {
	return [
		formatSection("Policies", grants.Policies, ({ ID: id = "", Name: name = "" }) => {
			const policy = policies.get(id);
			const head = `Policy Name: ${name}\n\tID: ${id}\n\tDescription: ${policy?.Description ?? ""}\n`;
			return head + formatRules(policy?.Rules ?? "");
		}),
		formatSection(
			"Service Identities",
			grants.ServiceIdentities,
			({ ServiceName: name, Datacenters: datacenters }) =>
				`Name: ${name} (Datacenters: ${formatDatacenters(datacenters)})\n${formatRules(serviceIdentityRules(name))}`,
		),
		formatSection(
			"Node Identities",
			grants.NodeIdentities,
			({ NodeName: name, Datacenter: datacenter }) =>
				`Name: ${name} (Datacenter: ${datacenter})\n${formatRules(nodeIdentityRules(name))}`,
		),
		formatSection(
			"Templated Policies",
			grants.TemplatedPolicies,
			({ TemplateName: name, TemplateVariables: variables }) => {
				const template = policyTemplates.find((each) => each.name === name);
				return `Name: ${name}\n${formatRules(template?.rules(variables?.Name ?? "") ?? "")}`;
			},
		),
	].join("");
}

function formatSection<Item>(title: string, items: readonly Item[] | undefined, text: (item: Item) => string): string {
	if (items === undefined || items.length === 0) return "";
	return `${title}:\n${items.map((item) => indentLines(text(item), "\t")).join("\n")}\n`;
}

function formatRules(rules: string): string {
	return `\tRules:\n${indentLines(rules.trim(), "\t\t")}\n`;
}

function expandedJson(token: AclToken): object {
	const { ExpandedPolicies = null, ...others } = token;
	return { ExpandedPolicies: ExpandedPolicies?.map(policyFormats.json) ?? null, ...tokenJson(others) };
}
