import { kvBytes } from "../../client/index.ts";
import { redacted } from "../../lib/secrets/redactor.ts";
import { bytesToText } from "../gotmpl/index.ts";
import { type Dependency, toFetched, withDatacenter } from "./dependency.ts";
import { argumentSyntax, buildGrammar, dependencyId, matchArgument, withPrefix } from "./query-text.ts";
import { secretTexts } from "./secret-texts.ts";

const grammar = buildGrammar(argumentSyntax.key, argumentSyntax.query, argumentSyntax.datacenter);

/**
 * Reads the value of a key as text. It has no value while the key is missing, so that the template function `key` waits
 * for it. Error: `DEPENDENCY_FORMAT`.
 */
export function keyDependency(text: string): Dependency {
	return createKeyDependency("kv.block", text, undefined);
}

/**
 * Like `keyDependency`, but for `keyExists` and `keyOrDefault`: it returns null for a missing key, so that they do not
 * wait. Error: `DEPENDENCY_FORMAT`.
 */
export function optionalKeyDependency(text: string): Dependency {
	return createKeyDependency("kv.get", text, null);
}

function createKeyDependency(kind: "kv.block" | "kv.get", text: string, valueIfMissing: null | undefined): Dependency {
	const { key = "", datacenter } = matchArgument(grammar, text, "kv.get");
	return {
		kind,
		id: dependencyId(kind, key, withPrefix("@", datacenter)),
		use: datacenter === undefined ? { Kind: "key", Name: key } : undefined,
		...(datacenter === undefined ? { key } : {}),
		async fetch({ client }, options) {
			const response = await client.kv.get(key, withDatacenter(options, datacenter));
			if (response.value === undefined) return toFetched(response, valueIfMissing);

			const value = bytesToText(kvBytes(response.value));
			const fetched = toFetched(response, value);
			return response.value.Secret ? { ...fetched, secrets: { texts: secretTexts(value), masked: redacted } } : fetched;
		},
	};
}
