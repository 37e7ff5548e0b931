/**
 * Extracts the secret from a token as printed by `disco acl token create` or the API, in text or JSON form. Returns
 * undefined for any other text. Users often save that output to a file and pass the file as the token.
 */
export function extractTokenSecret(text: string): string | undefined {
	return /^[ \t]*(?:\{.*)?"?SecretID"?:[ \t]*"?([^\s",]+)/m.exec(text)?.[1];
}
