import { parseEnvFile } from "../../../lib/compose/env-file.ts";
import { invalid } from "../../../lib/compose/errors.ts";
import type { Lookup } from "../../../lib/compose/variables.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { type ProjectFiles, type ProjectService, withPathInErrors } from "./files.ts";
import { type Fields, isMap, toList, toPairStrings } from "./merge.ts";

/** Linux's default size limit for the environment of a process. */
const environmentCharsMax = 2 * 1024 * 1024;

/** Returns a lookup that tries `outer` first, then the variables in the files at `paths`. Missing files are skipped. */
export async function lookupWithEnvFiles(
	paths: readonly string[],
	outer: Lookup,
	files: ProjectFiles,
): Promise<Lookup> {
	const fromFiles = new Map<string, string>();
	for (const path of paths) {
		const text = await files.readOptionalText(path);
		if (text !== undefined) withPathInErrors(path, () => parseEnvFile(text, outer, fromFiles));
	}
	return (name) => outer(name) ?? fromFiles.get(name);
}

/**
 * Returns the service with the variables from its `env_file` and the labels from its `label_file` added. Values that
 * the service sets directly take precedence. `lookup` resolves variables that the service lists without a value, and
 * `fileLookup` resolves variables that its files refer to.
 */
export async function withEnvironment(
	service: ProjectService,
	lookup: Lookup,
	fileLookup: Lookup,
	files: ProjectFiles,
): Promise<ProjectService> {
	if (service.problem !== undefined) return service;
	const { env_file: envFiles, label_file: labelFiles, ...fields } = service.fields;

	try {
		// Variables in an `env_file` can also refer to those that the service sets directly.
		const directVariables = parsePairs(fields, "environment", lookup);
		const envFileLookup: Lookup = (name) => fileLookup(name) ?? directVariables.get(name);
		const environment = new Map([...(await readPairFiles(envFiles, envFileLookup, files)), ...directVariables]);

		// Labels cannot refer to the environment, and a label without a value is empty.
		const fileLabels = await readPairFiles(labelFiles, () => undefined, files);
		const labels = new Map([...fileLabels, ...parsePairs(fields, "labels", () => "")]);

		return { ...service, fields: { ...fields, environment: formatPairs(environment), labels: formatPairs(labels) } };
	} catch (error) {
		return {
			...service,
			problem: invalid(`${service.path}: services: ${service.name}: ${errorMessage(error)}`, error),
		};
	}
}

/**
 * Parses the field `name`, which is a map or a list of `KEY=value`. A key without a value is resolved with `lookup`. If
 * that fails, the key maps to undefined, which unsets a value of the same name from an `env_file`.
 */
function parsePairs(fields: Fields, name: string, lookup: Lookup): Map<string, string | undefined> {
	const value = fields[name] ?? [];
	if (typeof value !== "object") throw invalid(`${name}: must be a map or a list`);

	const pairs = new Map<string, string | undefined>();
	for (const pair of toPairStrings(value)) {
		if (typeof pair === "object") throw invalid(`${name}: values must be text`);
		const text = String(pair);
		const equals = text.indexOf("=");
		if (equals < 0) pairs.set(text, lookup(text));
		else pairs.set(text.slice(0, equals), text.slice(equals + 1));
	}
	return pairs;
}

/** Reads the files that an `env_file` or `label_file` field lists. Later files override earlier ones. */
async function readPairFiles(value: unknown, lookup: Lookup, files: ProjectFiles): Promise<Map<string, string>> {
	const pairs = new Map<string, string>();
	for (const entry of toList(value)) {
		const { path, required = true, format }: Fields = isMap(entry) ? entry : { path: entry };
		const file = String(path);
		const isOptional = String(required) === "false";
		const text = isOptional ? await files.readOptionalText(file) : await files.readText(file);
		if (text === undefined) continue;

		if (format !== "raw") withPathInErrors(file, () => parseEnvFile(text, lookup, pairs));
		else for (const [name, variable] of parseRawPairs(text)) pairs.set(name, variable);
	}
	return pairs;
}

/** Reads a file with `format: raw`, in which everything after the equals sign is the value. */
function parseRawPairs(text: string): [string, string][] {
	return text
		.split("\n")
		.filter((line) => /^\s*[^#\s][^=]*=/.test(line))
		.map((line) => [line.slice(0, line.indexOf("=")).trim(), line.slice(line.indexOf("=") + 1)]);
}

function formatPairs(pairs: ReadonlyMap<string, string | undefined>): string[] {
	const length = [...pairs.values()].reduce((sum, value) => sum + (value?.length ?? 0), 0);
	if (length > environmentCharsMax)
		throw invalid(`the variables or labels exceed ${environmentCharsMax} characters in total`);
	return [...pairs].flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]));
}
