/**
 * Returns the address at which to query a listener. A wildcard such as `0.0.0.0:8600` covers every address of the
 * agent's machine, so the host of its HTTP API is used instead.
 */
export function reachableAddress(listening: string, httpAddress: string): string {
	return listening.replace(/^(?:0\.0\.0\.0|\[::\])(?=:)/, parseHost(httpAddress));
}

function parseHost(httpAddress: string): string {
	return /^(?:https?:\/\/)?(\[[^\]]+\]|[^:/]+)/.exec(httpAddress)?.[1] ?? "127.0.0.1";
}
