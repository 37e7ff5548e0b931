import { DiscoError } from "../../../lib/errors.ts";
import {
	anyType,
	type GoValue,
	goMap,
	goSlice,
	goStruct,
	parse,
	stringType,
	structType,
} from "../../../template/gotmpl/index.ts";
import type { ForcedTags } from "../service-source.ts";
import { tagFunctions } from "./functions.ts";
import { fieldsWithAliases, withKnownFields } from "./inspect-fields.ts";

/** Maximum number of documents that a template can request; more are treated as a mistake. */
const documentsMax = 8;

/**
 * Reads the value of `-tags` as a template. `get` fetches the documents for `httpGet`.
 *
 * Errors: `TEMPLATE_PARSE`; rendering fails with `TEMPLATE_EXECUTE` or with the errors of `get`.
 */
export function tagsTemplate(text: string, get: (url: string) => Promise<Uint8Array>): ForcedTags {
	const nothing = tagFunctions(() => new Uint8Array());
	const template = parse({ name: "tags", text, functions: nothing });
	return {
		async render(inspect) {
			const data = dataOf(inspect);
			const documents = new Map<string, Uint8Array>();
			for (;;) {
				// A template cannot wait for a document. So it is executed until one is missing, and again after that was
				// fetched.
				let missing: string | undefined;
				const functions = tagFunctions((url) => {
					const document = documents.get(url);
					if (document !== undefined) return document;
					missing = url;
					throw new DiscoError("TAGS_DOCUMENT_MISSING", `${url} has not been fetched`);
				});
				try {
					return template.execute({ data, functions });
				} catch (error) {
					if (missing === undefined) throw error;
					if (documents.size >= documentsMax) {
						throw new DiscoError("TAGS_DOCUMENTS_MAX", `-tags: httpGet is called for more than ${documentsMax} URLs`);
					}
					documents.set(missing, await get(missing));
				}
			}
		},
	};
}

/**
 * Fields that are maps in Docker's answer, in which a missing key is not an error. All others are structs, in which a missing
 * field is one.
 */
const maps = new Set([
	"Annotations",
	"Data",
	"DriverOpts",
	"ExposedPorts",
	"Labels",
	"Networks",
	"Options",
	"PortBindings",
	"PortMapping",
	"Ports",
	"StorageOpt",
	"Sysctls",
	"Tmpfs",
	"Volumes",
	"VolumesRW",
]);

function dataOf(inspect: unknown): GoValue {
	return goData(withKnownFields(inspect), "");
}

function goData(value: unknown, name: string): GoValue {
	if (typeof value === "string" || typeof value === "number" || typeof value === "boolean") return value;
	if (Array.isArray(value)) {
		const strings = value.every((element) => typeof element === "string");
		return strings ? goSlice(stringType, value) : value.map((element) => goData(element, ""));
	}
	if (maps.has(name)) {
		const entries = Object.entries(value ?? {});
		const strings = entries.every(([, element]) => typeof element === "string");
		return goMap(stringType, strings ? stringType : anyType, new Map(entries.map(([key, e]) => [key, goData(e, "")])));
	}
	if (value === null || value === undefined) return null;
	const entries = fieldsWithAliases(value as Readonly<Record<string, unknown>>);
	const type = structType("", Object.fromEntries(entries.map(([key]) => [key, anyType])));
	return goStruct(type, Object.fromEntries(entries.map(([key, element]) => [key, goData(element, key)])));
}
