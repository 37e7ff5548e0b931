/**
 * Returns the secret in a token that `disco acl token create` or the API has printed, as text or JSON; undefined for any other text. Users save
 * this output and give the file as the token.
 */
export function printedSecret(text: string): string | undefined {
	return /^[ \t]*(?:\{.*)?"?SecretID"?:[ \t]*"?([^\s",]+)/m.exec(text)?.[1];
}
