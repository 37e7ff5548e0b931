import { isSetting, type Metadata } from "./metadata.ts";
import { isRouteKey } from "./route-keys.ts";

const secretName =
	/(?:^|_)(?:password|passwd|passphrase|secrets?|credentials?)(?:_|$)|(?:^|_)(?:key|apikey|token|pass|pwd|salt)(?:_\d+|_base64|_json)?$/;
/** Names that only describe a secret, and keys that unlock nothing. */
const harmlessName =
	/_(?:file|path|url|name|ttl|length|enabled|required)$|(?:^|_)(?:public|routing|partition|shard|sort|cache)_key$/;
/** A URL with a password, a private key in PEM, or a JWT. */
const secretValue = /:\/\/[^\s/:@]*:[^\s/@]+@|PRIVATE KEY-----|^eyJ[\w-]+\.[\w-]+\./;

/**
 * Removes the variables that are evidently an application's own secrets, because every reader of the catalog sees Meta. `labels` is the
 * metadata without variables. Applications cannot read labels, so these are always meant for the catalog.
 */
export function withoutSecrets(
	metadata: Metadata,
	labels: Metadata,
	prefix: string,
): { readonly metadata: Metadata; readonly warnings: readonly string[] } {
	const values = new Map(metadata.values);
	const warnings: string[] = [];

	for (const [key, value] of metadata.values) {
		if (labels.values.get(key) === value || !isSecret(key, value)) continue;
		values.delete(key);
		warnings.push(
			`${prefix}${key.toUpperCase()} looks like a secret, so it is not registered as Meta; to publish it, set it as a label instead of a variable`,
		);
	}
	return { metadata: { ...metadata, values }, warnings };
}

function isSecret(key: string, value: string): boolean {
	if (value === "" || isSetting(key) || isRouteKey(key)) return false;
	return (secretName.test(key) && !harmlessName.test(key)) || secretValue.test(value);
}
