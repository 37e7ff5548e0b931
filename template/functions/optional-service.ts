/** Returns whether the further arguments of `haproxyServers` or `nginxServers` say that the service may have no server. */
export function isOptional(functionName: string, words: readonly string[]): boolean {
	if (words.length > 1 || words.some((word) => word !== "optional"))
		throw new Error(`${functionName}: only "optional" can follow the service`);
	return words.length > 0;
}
