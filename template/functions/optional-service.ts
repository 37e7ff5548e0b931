/** Returns whether the words after the service of `haproxyServers` or `nginxServers` allow an empty list. */
export function isOptional(functionName: string, words: readonly string[]): boolean {
	if (words.length > 1 || words.some((word) => word !== "optional"))
		throw new Error(`${functionName}: only "optional" can follow the service`);
	return words.length > 0;
}
