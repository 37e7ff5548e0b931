import { Redactor, redacted } from "../../lib/secrets/redactor.ts";
import type { Lookup, Rendering } from "../runner/index.ts";

/**
 * Removes secrets from the error of an execution that used any. Everything that the error's reason quotes is removed as
 * well, because one function may have transformed a secret before another function failed.
 */
export function redactError(error: Error, { used }: Rendering, lookup: Lookup): void {
	const secrets = used.filter(({ secret }) => secret !== undefined);
	if (secrets.length === 0) return;

	const redactor = new Redactor();
	for (const dependency of secrets) redactor.add(dependency.id, lookup(dependency)?.value, dependency.secret);

	const [, place = "", reason = error.message] = /^(.*? at <.*?>: )(.*)$/s.exec(error.message) ?? [];
	const quotesKeyName = /^(?:map has|nil data;) no entry for key/.test(reason);
	const maskedReason = quotesKeyName
		? reason
		: reason
				.replace(/(?<![a-z])(["'`]).*["'`]/s, `$1${redacted}$1`)
				.replace(/(iterate over|non-comparable types?) .*/s, `$1 ${redacted}`);

	// The error's location quotes the source, which may contain the arguments of a write to Vault.
	error.message = place.replace(/"([\w-]+)=(?:[^"\\]|\\.)*"/g, `"$1=${redacted}"`) + redactor.redact(maskedReason);
}
