import { Redactor, redacted } from "../../lib/secrets/redactor.ts";
import type { Lookup, Rendering } from "../runner/index.ts";

/**
 * Removes secrets from the error of an execution that used any. All quoted text in the error's reason is masked as
 * well, because one function may have transformed a secret, making it unrecognizable, before another function failed.
 * Returns a function that removes the secrets from further texts.
 */
export function redactError(error: Error, { used }: Pick<Rendering, "used">, lookup: Lookup): (text: string) => string {
	const secrets = used.filter((each) => (each.secret ?? lookup(each)?.secrets) !== undefined);
	if (secrets.length === 0) return (text) => text;

	const redactor = new Redactor();
	for (const dependency of secrets) {
		const received = lookup(dependency);
		redactor.add(dependency.id, received?.secrets?.texts ?? received?.value, dependency.secret);
	}

	// Go's errors have the form `... at <SOURCE EXCERPT>: REASON`.
	const [, location = "", reason = error.message] = /^(.*? at <.*?>: )(.*)$/s.exec(error.message) ?? [];
	// The name of a missing map key is not masked, because the user needs it to fix the template.
	const quotesKeyName = /^(?:map has|nil data;) no entry for key/.test(reason);
	const maskedReason = quotesKeyName
		? reason
		: reason
				.replace(/(?<![a-z])(["'`]).*["'`]/s, `$1${redacted}$1`)
				.replace(/(iterate over|non-comparable types?) .*/s, `$1 ${redacted}`);

	// The location quotes the source, which may contain the `name=value` arguments of a write to Vault, so mask those
	// values too.
	error.message = location.replace(/"([\w-]+)=(?:[^"\\]|\\.)*"/g, `"$1=${redacted}"`) + redactor.redact(maskedReason);
	return (text) => redactor.redact(text);
}
