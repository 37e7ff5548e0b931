import { recordTypes } from "../functions/index.ts";
import type { StructType } from "../gotmpl/index.ts";
import { isMap, type PlainMap } from "./spec-document.ts";

/** The part of a dependency's ID before its parenthesis. */
const kinds = [
	...["catalog.datacenters", "catalog.node", "catalog.nodes", "catalog.services", "health.connect", "health.service"],
	...["kv.block", "kv.get", "kv.list", "kv.list.children", "kv.list.descendants"],
	...["connect.caleaf", "connect.caroots", "dns.lookup", "file", "haproxy.servers"],
	...["nomad.service", "nomad.services", "nomad.var.block", "nomad.var.get", "nomad.var.list", "nomad.var.safelist"],
	...["routes", "routes.default-protection", "vault.get", "vault.list", "vault.pki", "vault.read", "vault.write"],
];

/** The type of the elements, for the kinds whose data is a list of records. */
const elementTypes: Readonly<Record<string, StructType>> = {
	"catalog.nodes": recordTypes["dependency.Node"],
	"catalog.services": recordTypes["dependency.CatalogSnippet"],
	"health.connect": recordTypes["dependency.HealthService"],
	"health.service": recordTypes["dependency.HealthService"],
	"kv.list": recordTypes["dependency.KeyPair"],
	"kv.list.children": recordTypes["dependency.KeyPair"],
	"kv.list.descendants": recordTypes["dependency.KeyPair"],
};

/**
 * Describes the first key of a spec's data that no template can read, or returns undefined. Such a key would have no
 * effect, so a case could pass with other data than its author meant.
 */
export function findUnknownDataKey(data: PlainMap): string | undefined {
	for (const [id, value] of Object.entries(data)) {
		const [, kind = "", argument] = /^([^(]*)(?:\((.*)\)(?: for .*)?)?$/s.exec(id) ?? [];
		const unknown = `unknown key ${JSON.stringify(id)}`;
		if (!kinds.includes(kind)) {
			const examples = "kv.block(app/name) or health.service(api|passing)";
			return `${unknown}; use the keys that disco-template record prints, such as ${examples}`;
		}
		if (kind.startsWith("health.") && argument?.includes("|") !== true)
			return `${unknown}; add the states that the template reads, as in ${kind}(api|passing)`;

		const fields = elementTypes[kind]?.fields;
		if (fields === undefined || !Array.isArray(value)) continue;
		const field = value.flatMap((each) => (isMap(each) ? Object.keys(each) : [])).find((name) => !fields.has(name));
		if (field !== undefined)
			return `${id}: unknown key ${JSON.stringify(field)}; valid keys are ${[...fields.keys()].join(", ")}`;
	}
	return undefined;
}
