import type { AclTemplatedPolicyLink } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { type ConfigEntry, type ConfigNode, parseConfig, plainValue } from "../../../lib/hcl/index.ts";
import { readTextFile } from "../../../lib/node/index.ts";
import { fileReason } from "../../output/file-reason.ts";

const fileBytesMax = 1024 * 1024;

/** Reads a file with blocks such as `TemplatedPolicy "builtin/service" { Name = "web" }`, in HCL or JSON. */
export async function readTemplatedPolicies(path: string): Promise<readonly AclTemplatedPolicyLink[]> {
	const text = await readTextFile(path, { maxBytes: fileBytesMax }).catch((error: unknown) => {
		throw new DiscoError("FILE_UNREADABLE", `file ${path} cannot be read: ${fileReason(error)}`);
	});
	const policies = parseConfig(text, path).entries.flatMap((entry) => policiesOf(entry, path));
	if (policies.length > 0) return policies;
	throw new DiscoError("CONFIG_VALUE_INVALID", `${path} has no templated policy; expected ${example}`);
}

const example = 'TemplatedPolicy "builtin/service" { Name = "web" }';

function policiesOf({ key, at, value }: ConfigEntry, path: string): readonly AclTemplatedPolicyLink[] {
	if (key.toLowerCase() !== "templatedpolicy" || value.kind !== "object") {
		throw new DiscoError(
			"CONFIG_VALUE_INVALID",
			`${path}:${at.line}:${at.column}: "${key}" is not a templated policy; expected ${example}`,
		);
	}
	return value.entries.map((entry) => policyOf(entry.key, entry.value));
}

function policyOf(name: string, block: ConfigNode): AclTemplatedPolicyLink {
	const fields = Object.entries(plainValue(block) ?? {});
	const field = (wanted: string) => fields.find(([each]) => each.toLowerCase() === wanted)?.[1];
	const variable = field("name");
	const datacenters = field("datacenters");
	return {
		TemplateName: name,
		...(variable === undefined ? {} : { TemplateVariables: { Name: String(variable) } }),
		...(Array.isArray(datacenters) ? { Datacenters: datacenters.map(String) } : {}),
	};
}
