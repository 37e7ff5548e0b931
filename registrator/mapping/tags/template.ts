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

/** The maximum number of documents that a template can request. Requesting more is treated as a mistake. */
const documentsMax = 8;

/**
 * Parses the value of `-tags` as a template. `get` fetches the documents for `httpGet`.
 *
 * Throws `TEMPLATE_PARSE`. Rendering throws `TEMPLATE_EXECUTE` or any error from `get`.
 */
export function tagsTemplate(text: string, get: (url: string) => Promise<Uint8Array>): ForcedTags {
	// Parsing needs only the names of the functions, so `httpGet` is a stub here.
	const stubFunctions = tagFunctions(() => new Uint8Array());
	const template = parse({ name: "tags", text, functions: stubFunctions });

	return {
		async render(inspect) {
			const data = toTemplateData(inspect);
			const documents = new Map<string, Uint8Array>();

			for (;;) {
				// A template cannot wait for a document, so it runs until it needs a missing one, and runs again once that has
				// been fetched.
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
 * The fields of Docker's response that are Go maps, in which a missing key is not an error. All other objects are
 * structs, in which a missing field is an error.
 */
const mapFields = new Set([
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

function toTemplateData(inspect: unknown): GoValue {
	return toGoValue(withKnownFields(inspect), "");
}

/**
 * Converts a JSON value to the Go value that the original registrator's template would see. `name` is the field that
 * holds it.
 */
function toGoValue(value: unknown, name: string): GoValue {
	if (typeof value === "string" || typeof value === "number" || typeof value === "boolean") return value;

	if (Array.isArray(value)) {
		const hasOnlyStrings = value.every((element) => typeof element === "string");
		return hasOnlyStrings ? goSlice(stringType, value) : value.map((element) => toGoValue(element, ""));
	}

	if (mapFields.has(name)) {
		const entries = Object.entries(value ?? {});
		const hasOnlyStrings = entries.every(([, element]) => typeof element === "string");
		return goMap(
			stringType,
			hasOnlyStrings ? stringType : anyType,
			new Map(entries.map(([key, element]) => [key, toGoValue(element, "")])),
		);
	}

	if (value === null || value === undefined) return null;
	const entries = fieldsWithAliases(value as Readonly<Record<string, unknown>>);
	const type = structType("", Object.fromEntries(entries.map(([key]) => [key, anyType])));
	return goStruct(type, Object.fromEntries(entries.map(([key, element]) => [key, toGoValue(element, key)])));
}
