import type { AclTemplatedPolicyLink } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { type ConfigEntry, type ConfigNode, parseConfig, plainValue } from "../../../lib/hcl/index.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import { readTextFile } from "../../../lib/node/index.ts";

const fileBytesMax = 1024 * 1024;

/** Reads a file with blocks such as `TemplatedPolicy "builtin/service" { Name = "web" }`, in HCL or JSON. */
export async function readTemplatedPolicies(path: string): Promise<readonly AclTemplatedPolicyLink[]> {
	const text = await readTextFile(path, { maxBytes: fileBytesMax }).catch((error: unknown) => {
		throw new DiscoError("FILE_UNREADABLE", `file ${path} cannot be read: ${describeFileError(error)}`);
	});
	const policies = parseConfig(text, path).entries.flatMap((entry) => parseEntry(entry, path));
	if (policies.length > 0) return policies;
	throw new DiscoError("CONFIG_VALUE_INVALID", `${path} has no templated policy; expected ${example}`);
}

const example = 'TemplatedPolicy "builtin/service" { Name = "web" }';

function parseEntry({ key, at, value }: ConfigEntry, path: string): readonly AclTemplatedPolicyLink[] {
	if (key.toLowerCase() !== "templatedpolicy" || value.kind !== "object") {
		throw new DiscoError(
			"CONFIG_VALUE_INVALID",
			`${path}:${at.line}:${at.column}: "${key}" is not a templated policy; expected ${example}`,
		);
	}
	return value.entries.map((entry) => parsePolicyBlock(entry.key, entry.value));
}

function parsePolicyBlock(name: string, block: ConfigNode): AclTemplatedPolicyLink {
	const fields = Object.entries(plainValue(block) ?? {});
	// Field names are case-insensitive.
	const field = (fieldName: string) => fields.find(([each]) => each.toLowerCase() === fieldName)?.[1];
	const variable = field("name");
	const datacenters = field("datacenters");
	return {
		TemplateName: name,
		...(variable === undefined ? {} : { TemplateVariables: { Name: String(variable) } }),
		...(Array.isArray(datacenters) ? { Datacenters: datacenters.map(String) } : {}),
	};
}
