// A write to Vault has its values in the template's text, as in `secret "db" "password=..."`. An error must not quote
// them, even if the template has failed before the call was made.

/** Matches a `name=value` in any kind of quotes, even without the closing one. */
const argumentPattern = /((["'`“])[\w-]+\s*=)((?:(?!\2)[^\\]|\\.?)*)/g;

/** Returns whether a template's text may write to Vault. */
export function mayWriteToVault(text: string): boolean {
	return /\b(?:secret|pkiCert)\b/.test(text);
}

/** Replaces the value of each `name=value` argument with the result of `mask`. */
export function maskVaultArguments(text: string, mask: (value: string) => string): string {
	return text.replace(argumentPattern, (_, name: string, _quote, value: string) => name + mask(value));
}
