import {
	isIdentityName,
	nodeIdentityRules,
	type Policy,
	parsePolicy,
	policyTemplates,
	serviceIdentityRules,
} from "../../../agent/security/policy/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { readTextFile } from "../../../lib/node/index.ts";
import type { FlagSpecs } from "../../../lib/options/flags.ts";
import { decodeText } from "../../../lib/text/index.ts";
import type { CommandIo } from "../../command.ts";
import { parsePrintedPolicy } from "./printed-policy.ts";

/** The options that select the policies to evaluate. */
export const policyFlags = {
	rules: {
		kind: "list",
		usage: "File with a policy's rules in HCL or JSON, or the rules themselves; - is standard input",
		placeholder: "file",
	},
	"service-identity": { kind: "list", usage: "Add the rules of this service's identity", placeholder: "name" },
	"node-identity": { kind: "list", usage: "Add the rules of this node's identity", placeholder: "name" },
	"templated-policy": {
		kind: "list",
		usage: "Add a built-in policy, such as builtin/dns or disco/registrator",
		placeholder: "name",
	},
} as const satisfies FlagSpecs;

type PolicyValues = { readonly [Name in keyof typeof policyFlags]?: readonly string[] };

/**
 * The maximum size of a policy file. A policy normally has about a page of text, so a larger file is probably something
 * else.
 */
const rulesBytesMax = 1024 * 1024;

/** Returns the policies that the options select, or undefined if none of these options was given. */
export async function loadPolicyOptions(values: PolicyValues, io: CommandIo): Promise<readonly Policy[] | undefined> {
	if (Object.keys(policyFlags).every((name) => values[name as keyof PolicyValues] === undefined)) return undefined;
	return [
		...(await readPolicies(values.rules ?? [], io)),
		...(values["service-identity"] ?? []).map((name) => identityPolicy("service", name, serviceIdentityRules)),
		...(values["node-identity"] ?? []).map((name) => identityPolicy("node", name, nodeIdentityRules)),
		...(values["templated-policy"] ?? []).map(renderTemplatedPolicy),
	];
}

async function readPolicies(options: readonly string[], io: CommandIo): Promise<Policy[]> {
	const policies: Policy[] = [];
	for (const each of options) {
		const { sourceName, text } = await readRulesOption(each, io);
		// The text can also be the output of `acl policy read`, which contains the rules among other fields.
		const printed = parsePrintedPolicy(text);
		const policy =
			printed === undefined ? parsePolicy(text, sourceName) : parsePolicy(printed.rules, `policy ${printed.name}`);

		if (policy.rules.length === 0 && policy.warnings.length === 0) {
			io.stderr(`Warning: ${sourceName} has no rules that take effect\n`);
		}
		policies.push(policy);
	}
	return policies;
}

/**
 * Returns the text of a `-rules` option, and a name for its source to use in messages. The option is a file name,
 * `@FILE`, `-` for standard input, or the rules themselves, which are recognized by a brace or an equals sign.
 */
async function readRulesOption(
	option: string,
	io: CommandIo,
): Promise<{ readonly sourceName: string; readonly text: string }> {
	if (option === "-") {
		const sourceName = "standard input";
		return { sourceName, text: decodeText(await io.stdin(rulesBytesMax), sourceName) };
	}

	if (!option.startsWith("@") && /[{=]/.test(option)) return { sourceName: "-rules", text: option };
	const sourceName = option.replace(/^@/, "");
	return { sourceName, text: await readRulesFile(sourceName) };
}

async function readRulesFile(path: string): Promise<string> {
	try {
		return await readTextFile(path, { maxBytes: rulesBytesMax });
	} catch (error) {
		const code = errorCode(error);
		if (code === "FILE_TOO_LARGE" || code === "TEXT_ENCODING") throw error;
		throw new DiscoError("FILE_UNREADABLE", `file ${path} cannot be read: ${errorMessage(error)}`);
	}
}

function identityPolicy(kind: "service" | "node", name: string, rules: (name: string) => string): Policy {
	if (!isIdentityName(name)) {
		const allowed = "lower-case letters, digits, - and _, with a letter or digit at both ends";
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -${kind}-identity: "${name}" is not a valid name; use ${allowed}`,
		);
	}
	return parsePolicy(rules(name), `${kind} identity ${name}`);
}

function renderTemplatedPolicy(name: string): Policy {
	const template = policyTemplates.find((each) => each.name === name);
	if (template === undefined) {
		const known = policyTemplates.filter(({ needsName }) => !needsName).map((each) => each.name);
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -templated-policy: invalid value "${name}"; expected one of ${known.join(", ")}`,
		);
	}

	if (template.takesPrefix === true) {
		const advice = `print its rules with disco acl templated-policy preview -name ${name} -var name:PREFIX`;
		throw new DiscoError("FLAG_VALUE_INVALID", `option -templated-policy: ${name} needs a prefix; ${advice}`);
	}
	if (template.needsName) {
		const option = name === "builtin/service" ? "-service-identity" : "-node-identity";
		throw new DiscoError("FLAG_VALUE_INVALID", `option -templated-policy: ${name} needs a name; use ${option} NAME`);
	}
	return parsePolicy(template.rules(""), name);
}
