import { dirname, resolve } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { readTextFile } from "../../lib/node/index.ts";
import type { PlainYaml } from "../../lib/yaml/index.ts";
import { loadConfigText, type TemplateConfig } from "../config/index.ts";
import { readSourceText } from "../render/source-text.ts";
import { isMap, member, type PlainMap, parseSpecText, type SpecValue } from "./spec-document.ts";
import { parseSpecTime } from "./spec-time.ts";

/** One rendering and its expected result. */
export interface SpecCase {
	readonly name: string;
	readonly template: TemplateConfig;
	/** The data by dependency ID, in the form used in messages and in the output of `record`: `kv.block(app/name)`. */
	readonly data: Readonly<Record<string, unknown>>;
	readonly environment: Readonly<Record<string, string>>;
	readonly nowMs: number;
	readonly expected: Expected;
}

export interface Expected {
	/** The complete expected text, and the file that contains it (`-update` writes that file). */
	readonly text?: string | undefined;
	readonly file?: string | undefined;
	/** With `for_each`: the expected text of each destination. */
	readonly files?: Readonly<Record<string, string>>;
	/** Substrings that the text must contain. */
	readonly contains: readonly string[];
	/** A substring of the expected error message. */
	readonly error?: string | undefined;
	/** The IDs of the dependencies that the template must wait for. */
	readonly waits?: readonly string[];
	/** Whether to apply the template's limits and check to the text. */
	readonly check: boolean;
}

const sharedKeys = ["template", "data", "environment", "time"];
const fileKeys = [...sharedKeys, "cases"];
const caseKeys = ["name", ...sharedKeys, "expect", "text", "files", "contains", "error", "waits", "check"];

/** Creates the error for an invalid field. */
type Wrong = (reason: string) => DiscoError;

/**
 * Reads the cases in a YAML or JSON file (docs/reference/templates.md "Preview and tests"). Paths in the file are
 * relative to its directory, and fields next to `cases` apply to all cases. Error: `SPEC_INVALID`, whose message begins
 * with the file's path.
 */
export async function readSpec(path: string): Promise<readonly SpecCase[]> {
	const dir = dirname(resolve(path));
	const wrong = (reason: string, cause?: unknown) => new DiscoError("SPEC_INVALID", `${path}: ${reason}`, { cause });

	const parsed = async (file: string, name: string): Promise<SpecValue> => {
		try {
			return await parseSpecText(await readTextFile(file), name);
		} catch (error) {
			const reason = errorMessage(error);
			if (!reason.startsWith(path)) throw wrong(reason, error);
			throw new DiscoError("SPEC_INVALID", reason, { cause: error });
		}
	};

	const dataOf = async (given: SpecValue, where: string): Promise<Readonly<Record<string, unknown>>> => {
		const name = given.value;
		const whole = typeof name === "string" ? await parsed(resolve(dir, name), name) : given;
		if (whole.value === undefined) return {};
		if (isMap(whole.value)) return withTextValues(whole.value, whole.written);
		throw wrong(`${where}: data must be a map or the name of a file that contains a map`);
	};

	const top = await parsed(resolve(path), path);
	if (!isMap(top.value) || !Array.isArray(top.value["cases"]))
		throw wrong("expected a list of cases, such as cases: [{ name: one }]");
	refuseUnknown(top.value, fileKeys, (reason) => wrong(`top level: ${reason}`));
	const topData = await dataOf(member(top, "data"), "top level");

	const cases: SpecCase[] = [];
	for (const position of top.value["cases"].keys()) {
		const given = member(member(top, "cases"), position);
		if (!isMap(given.value)) throw wrong(`case ${position + 1}: expected a map`);

		const inCase =
			(where: string): Wrong =>
			(reason) =>
				wrong(`${where}: ${reason}`);
		const name = textOf(member(given, "name"), "name", inCase(`case ${position + 1}`)) ?? `case ${position + 1}`;
		const wrongHere = inCase(name);
		refuseUnknown(given.value, caseKeys, wrongHere);

		const inherited = (key: string) => (member(given, key).value === undefined ? member(top, key) : member(given, key));
		cases.push({
			name,
			template: templateOf(inherited("template").value, dir, wrongHere),
			data: { ...topData, ...(await dataOf(member(given, "data"), name)) },
			environment: {
				...textsByName(member(top, "environment"), "environment", wrongHere),
				...textsByName(member(given, "environment"), "environment", wrongHere),
			},
			nowMs: parseSpecTime(textOf(inherited("time"), "time", wrongHere) ?? "2000-01-01T00:00:00Z", wrongHere),
			expected: expectedOf(given, dir, wrongHere),
		});
	}

	return cases;
}

function expectedOf(given: SpecValue, dir: string, wrong: Wrong): Expected {
	const text = (key: string) => textOf(member(given, key), key, wrong);
	const expect = text("expect");
	const file = expect === undefined ? undefined : resolve(dir, expect);
	const wholeText = text("text") ?? (file === undefined ? undefined : readIfThere(file, wrong));
	const error = text("error");

	return {
		text: wholeText,
		file,
		...(member(given, "files").value === undefined
			? {}
			: { files: textsByName(member(given, "files"), "files", wrong) }),
		contains: list(member(given, "contains"), "contains", wrong),
		error,
		...(member(given, "waits").value === undefined ? {} : { waits: list(member(given, "waits"), "waits", wrong) }),
		check: truthOf(member(given, "check").value, "check", wrong),
	};
}

/** Converts the values of keys and files to strings, so that `kv.block(port): 8080` needs no quotes. */
function withTextValues(value: PlainMap, written: PlainYaml | undefined): PlainMap {
	const texts = isMap(written) ? written : {};
	const entries = Object.entries(value).map(([id, item]): [string, PlainYaml] => {
		const isText = /^(?:kv\.block|file)\(/.test(id) && item !== null && typeof item !== "object";
		return [id, isText ? (texts[id] ?? item) : item];
	});
	return Object.fromEntries(entries);
}

function refuseUnknown(map: PlainMap, known: readonly string[], wrong: Wrong): void {
	const unknown = Object.keys(map).filter((key) => !known.includes(key));
	if (unknown.length === 0) return;
	const names = unknown.map((key) => JSON.stringify(key)).join(", ");
	throw wrong(`unknown key${unknown.length > 1 ? "s" : ""} ${names}; valid keys are ${known.join(", ")}`);
}

/** Builds a template's configuration from a path, or from the keys of a `template` block. */
function templateOf(given: unknown, dir: string, wrong: Wrong): TemplateConfig {
	const keys = typeof given === "string" ? { source: given } : given;
	if (!isMap(keys)) throw wrong("template must be a path or a map with the keys of a template block");

	const { source, partials } = keys;
	const paths = partials === undefined ? undefined : Array.isArray(partials) ? partials : [partials];
	const located = {
		...keys,
		...(typeof source === "string" ? { source: resolve(dir, source) } : {}),
		...(paths === undefined ? {} : { partials: paths.map((path) => resolve(dir, String(path))) }),
	};

	try {
		const [template] = loadConfigText(JSON.stringify({ template: [located] }), "template").templates;
		return template as TemplateConfig;
	} catch (error) {
		throw wrong(errorMessage(error));
	}
}

/**
 * Reads an expected file in the same way as a template's source, because both are saved by the same editors. Returns
 * undefined if it does not exist.
 */
function readIfThere(file: string, wrong: Wrong): string | undefined {
	try {
		return readSourceText(file);
	} catch (error) {
		if (errorCode(error) === "ENOENT") return undefined;
		throw wrong(`expect: ${errorMessage(error)}`);
	}
}

/** Returns a value exactly as it was written, whether quoted or not. Returns undefined if the key is absent. */
function textOf({ value, written }: SpecValue, key: string, wrong: Wrong): string | undefined {
	if (value === undefined) return undefined;
	if (typeof written === "string") return written;
	const found = written === null ? "an empty value" : "a list or a map";
	throw wrong(`${key}: expected a string, got ${found}; put the text in quotes`);
}

function textsByName(given: SpecValue, key: string, wrong: Wrong): Readonly<Record<string, string>> {
	if (given.value === undefined) return {};
	if (!isMap(given.value)) throw wrong(`${key}: expected a map of strings`);
	const names = Object.keys(given.value);
	return Object.fromEntries(names.map((name) => [name, textOf(member(given, name), `${key}: ${name}`, wrong) ?? ""]));
}

function list(given: SpecValue, key: string, wrong: Wrong): readonly string[] {
	if (given.value === undefined) return [];
	if (!Array.isArray(given.value)) return [textOf(given, key, wrong) ?? ""];
	return given.value.map((_, position) => textOf(member(given, position), key, wrong) ?? "");
}

function truthOf(value: unknown, key: string, wrong: Wrong): boolean {
	if (value === undefined || value === false || value === "no") return false;
	if (value === true || value === "yes") return true;
	throw wrong(`${key}: expected true or false`);
}
