import { findKind, type KindTraits } from "../dependencies/index.ts";
import { recordTypes } from "../functions/index.ts";
import type { StructType } from "../gotmpl/index.ts";
import { isMap, type PlainMap } from "./spec-document.ts";

/** The type of the elements, for the values that are lists of records. */
const elementTypes: Readonly<Record<KindTraits["value"], StructType | undefined>> = {
	instances: recordTypes["dependency.HealthService"],
	services: recordTypes["dependency.CatalogSnippet"],
	nodes: recordTypes["dependency.Node"],
	pairs: recordTypes["dependency.KeyPair"],
	text: undefined,
	other: undefined,
};

/** Parses a key of a spec's data, which has the form `KIND` or `KIND(ARGUMENT)`. An unknown kind has no traits. */
export function parseDataKey(id: string) {
	const [, kind = "", argument] = /^([^(]*)(?:\((.*)\)(?: for .*)?)?$/s.exec(id) ?? [];
	return { kind, argument, traits: findKind(kind) };
}

/**
 * Describes the first key of a spec's data that no template can read, or returns undefined. Such a key would have no
 * effect, so a case could pass with other data than its author meant.
 */
export function findUnknownDataKey(data: PlainMap): string | undefined {
	for (const [id, value] of Object.entries(data)) {
		const { kind, argument, traits } = parseDataKey(id);
		const unknown = `unknown key ${JSON.stringify(id)}`;
		if (traits === undefined) {
			const examples = "kv.block(app/name) or health.service(api|passing)";
			return `${unknown}; use the keys that disco-template record prints, such as ${examples}`;
		}
		if (traits.reads === "service" && argument?.includes("|") !== true)
			return `${unknown}; add the states that the template reads, as in ${kind}(api|passing)`;

		const fields = elementTypes[traits.value]?.fields;
		if (fields === undefined || !Array.isArray(value)) continue;
		const field = value.flatMap((each) => (isMap(each) ? Object.keys(each) : [])).find((name) => !fields.has(name));
		if (field !== undefined)
			return `${id}: unknown key ${JSON.stringify(field)}; valid keys are ${[...fields.keys()].join(", ")}`;
	}
	return undefined;
}
