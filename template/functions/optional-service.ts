/** Returns whether the words after the service of `haproxyServers` or `nginxServers` allow an empty list. */
export function isOptional(functionName: string, words: readonly string[]): boolean {
	if (words.length > 1 || words.some((word) => word !== "optional"))
		throw new Error(`${functionName}: only "optional" can follow the service`);
	return words.length > 0;
}

/** Returns the service and the reason, for a list that is empty because the service has no healthy instance. */
export function describeNoInstance(service: string): string {
	return `${service}: it has no healthy instance; start one, correct the name, or add "optional" to the call`;
}
