import { dirname, resolve } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { readTextFile } from "../../lib/node/index.ts";
import type { PlainYaml } from "../../lib/yaml/index.ts";
import { loadConfigText, type TemplateConfig } from "../config/index.ts";
import { readSourceText } from "../render/source-text.ts";
import { findUnknownDataKey, parseDataKey } from "./data-keys.ts";
import { isMap, member, type PlainMap, parseSpecText, type SpecValue } from "./spec-document.ts";
import { parseSpecTime } from "./spec-time.ts";

/** One rendering and its expected result. */
export interface SpecCase {
	readonly name: string;
	readonly template: TemplateConfig;
	/** Whether the case has another template than its file, for which the shared data was not written. */
	readonly replacesTemplate: boolean;
	/**
	 * The data by dependency ID. IDs have the form that appears in messages and in the output of `disco-template record`,
	 * such as `kv.block(app/name)`.
	 */
	readonly data: Readonly<Record<string, unknown>>;
	/** The IDs of the data that the case has itself. The rest is shared by all cases of its file. */
	readonly ownIds: readonly string[];
	readonly environment: Readonly<Record<string, string>>;
	readonly nowMs: number;
	readonly expected: Expected;
}

/** The expected result of a test case. */
export interface Expected {
	/** The complete expected text. */
	readonly text?: string | undefined;
	/** The file that contains the expected text, if there is one. `-update` writes this file. */
	readonly file?: string | undefined;
	/** With `for_each`: the expected text of each destination. */
	readonly files?: Readonly<Record<string, string>>;
	/** Substrings that the text must contain. */
	readonly contains: readonly string[];
	/** Substrings that the text must not contain. */
	readonly notContains: readonly string[];
	/** A substring of the expected error message. */
	readonly error?: string | undefined;
	/** The IDs of the dependencies that the template must wait for. */
	readonly waits?: readonly string[];
	/** Whether the text must also pass the template's limits and check command. */
	readonly check: boolean;
}

const sharedKeys = ["template", "data", "environment", "time"];
const fileKeys = [...sharedKeys, "cases"];
const caseKeys = [
	"name",
	...sharedKeys,
	"expect",
	"text",
	"files",
	"contains",
	"not_contains",
	"error",
	"waits",
	"check",
];

/** Creates the error for an invalid field. */
type ErrorFactory = (reason: string) => DiscoError;

/**
 * Reads the test cases in a spec, which is a YAML or JSON file (docs/reference/templates.md "Preview and tests"). Paths
 * in the file are relative to its directory, and fields next to `cases` apply to all cases. Error: `SPEC_INVALID`,
 * whose message begins with the file's path.
 */
export async function readSpec(path: string): Promise<readonly SpecCase[]> {
	const dir = dirname(resolve(path));
	const invalid = (reason: string, cause?: unknown) => new DiscoError("SPEC_INVALID", `${path}: ${reason}`, { cause });

	const parseFile = async (file: string, name: string): Promise<SpecValue> => {
		try {
			return await parseSpecText(await readTextFile(file), name);
		} catch (error) {
			const reason = errorMessage(error);
			// Do not repeat the path if the message already starts with it.
			if (!reason.startsWith(path)) throw invalid(reason, error);
			throw new DiscoError("SPEC_INVALID", reason, { cause: error });
		}
	};

	// `data` is either an inline map or the name of a file that contains one.
	const loadData = async (node: SpecValue, location: string): Promise<Readonly<Record<string, unknown>>> => {
		const name = node.value;
		const data = typeof name === "string" ? await parseFile(resolve(dir, name), name) : node;
		if (data.value === undefined) return {};
		if (!isMap(data.value)) throw invalid(`${location}: data must be a map or the name of a file that contains a map`);

		const problem = findUnknownDataKey(data.value);
		if (problem !== undefined) throw invalid(`${location}: data: ${problem}`);
		return withTextValues(data.value, data.written);
	};

	const root = await parseFile(resolve(path), path);
	if (!isMap(root.value) || !Array.isArray(root.value["cases"]))
		throw invalid("expected a list of cases, such as cases: [{ name: one }]");
	rejectUnknownKeys(root.value, fileKeys, (reason) => invalid(`top level: ${reason}`));
	const sharedData = await loadData(member(root, "data"), "top level");

	const cases: SpecCase[] = [];
	for (const position of root.value["cases"].keys()) {
		const node = member(member(root, "cases"), position);
		if (!isMap(node.value)) throw invalid(`case ${position + 1}: expected a map`);

		const invalidAt =
			(location: string): ErrorFactory =>
			(reason) =>
				invalid(`${location}: ${reason}`);
		const name = parseString(member(node, "name"), "name", invalidAt(`case ${position + 1}`)) ?? `case ${position + 1}`;
		const invalidInCase = invalidAt(name);
		rejectUnknownKeys(node.value, caseKeys, invalidInCase);

		const inherited = (key: string) => (member(node, key).value === undefined ? member(root, key) : member(node, key));
		const ownData = await loadData(member(node, "data"), name);
		cases.push({
			name,
			template: parseTemplateConfig(inherited("template").value, dir, invalidInCase),
			replacesTemplate: [root, node].every((each) => member(each, "template").value !== undefined),
			data: { ...sharedData, ...ownData },
			ownIds: Object.keys(ownData),
			environment: {
				...parseStringMap(member(root, "environment"), "environment", invalidInCase),
				...parseStringMap(member(node, "environment"), "environment", invalidInCase),
			},
			nowMs: parseSpecTime(
				parseString(inherited("time"), "time", invalidInCase) ?? "2000-01-01T00:00:00Z",
				invalidInCase,
			),
			expected: parseExpected(node, dir, invalidInCase),
		});
	}

	return cases;
}

function parseExpected(node: SpecValue, dir: string, invalid: ErrorFactory): Expected {
	const text = (key: string) => parseString(member(node, key), key, invalid);
	const expect = text("expect");
	const file = expect === undefined ? undefined : resolve(dir, expect);
	const expectedText = text("text") ?? (file === undefined ? undefined : readExpectedFile(file, invalid));
	const error = text("error");

	const files = member(node, "files");
	const waits = member(node, "waits");
	return {
		text: expectedText,
		file,
		...(files.value === undefined ? {} : { files: parseStringMap(files, "files", invalid) }),
		contains: parseStringList(member(node, "contains"), "contains", invalid),
		notContains: parseStringList(member(node, "not_contains"), "not_contains", invalid),
		error,
		...(waits.value === undefined ? {} : { waits: parseStringList(waits, "waits", invalid) }),
		check: parseBoolean(member(node, "check").value, "check", invalid),
	};
}

/**
 * Converts the data for KV keys and files to strings, exactly as written in the spec, so that `kv.block(port): 8080`
 * needs no quotes.
 */
function withTextValues(value: PlainMap, written: PlainYaml | undefined): PlainMap {
	const texts = isMap(written) ? written : {};
	const entries = Object.entries(value).map(([id, item]): [string, PlainYaml] => {
		const isText = parseDataKey(id).traits?.value === "text" && item !== null && typeof item !== "object";
		return [id, isText ? (texts[id] ?? item) : item];
	});
	return Object.fromEntries(entries);
}

function rejectUnknownKeys(map: PlainMap, known: readonly string[], invalid: ErrorFactory): void {
	const unknown = Object.keys(map).filter((key) => !known.includes(key));
	if (unknown.length === 0) return;
	const names = unknown.map((key) => JSON.stringify(key)).join(", ");
	throw invalid(`unknown key${unknown.length > 1 ? "s" : ""} ${names}; valid keys are ${known.join(", ")}`);
}

/** Builds a template's configuration from a path, or from the keys of a `template` block. */
function parseTemplateConfig(node: unknown, dir: string, invalid: ErrorFactory): TemplateConfig {
	const keys = typeof node === "string" ? { source: node } : node;
	if (!isMap(keys)) throw invalid("template must be a path or a map with the keys of a template block");

	const { source, partials } = keys;
	const paths = partials === undefined ? undefined : Array.isArray(partials) ? partials : [partials];
	const withAbsolutePaths = {
		...keys,
		...(typeof source === "string" ? { source: resolve(dir, source) } : {}),
		...(paths === undefined ? {} : { partials: paths.map((path) => resolve(dir, String(path))) }),
	};

	try {
		const [template] = loadConfigText(JSON.stringify({ template: [withAbsolutePaths] }), "template").templates;
		return template as TemplateConfig;
	} catch (error) {
		throw invalid(errorMessage(error));
	}
}

/**
 * Reads a file with expected output. It is decoded like a template's source, so that a byte-order mark or UTF-16 from
 * the user's editor does not cause a mismatch. Returns undefined if the file does not exist.
 */
function readExpectedFile(file: string, invalid: ErrorFactory): string | undefined {
	try {
		return readSourceText(file);
	} catch (error) {
		if (errorCode(error) === "ENOENT") return undefined;
		throw invalid(`expect: ${errorMessage(error)}`);
	}
}

/**
 * Returns a scalar as a string, exactly as it was written, whether quoted or not. Returns undefined if the key is
 * absent.
 */
function parseString({ value, written }: SpecValue, key: string, invalid: ErrorFactory): string | undefined {
	if (value === undefined) return undefined;
	if (typeof written === "string") return written;
	const found = written === null ? "an empty value" : "a list or a map";
	throw invalid(`${key}: expected a string, got ${found}; put the text in quotes`);
}

function parseStringMap(node: SpecValue, key: string, invalid: ErrorFactory): Readonly<Record<string, string>> {
	if (node.value === undefined) return {};
	if (!isMap(node.value)) throw invalid(`${key}: expected a map of strings`);
	const names = Object.keys(node.value);
	return Object.fromEntries(
		names.map((name) => [name, parseString(member(node, name), `${key}: ${name}`, invalid) ?? ""]),
	);
}

function parseStringList(node: SpecValue, key: string, invalid: ErrorFactory): readonly string[] {
	if (node.value === undefined) return [];
	if (!Array.isArray(node.value)) return [parseString(node, key, invalid) ?? ""];
	return node.value.map((_, position) => parseString(member(node, position), key, invalid) ?? "");
}

function parseBoolean(value: unknown, key: string, invalid: ErrorFactory): boolean {
	if (value === undefined || value === false || value === "no") return false;
	if (value === true || value === "yes") return true;
	throw invalid(`${key}: expected true or false`);
}
