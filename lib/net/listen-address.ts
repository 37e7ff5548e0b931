/**
 * Parses `PORT`, `:PORT` or `HOST:PORT`; the default host is the loopback address. Returns undefined for anything else.
 */
export function tryParseListenAddress(text: string): { readonly host: string; readonly port: number } | undefined {
	const match = /^(?:(?:\[(?<v6>[^\]]+)\]|(?<host>[^:]*)):)?(?<port>\d{1,5})$/.exec(text.trim());
	const port = Number(match?.groups?.["port"] ?? Number.NaN);
	if (Number.isNaN(port) || port > 65_535) return undefined;

	const host = match?.groups?.["v6"] || match?.groups?.["host"] || "127.0.0.1";
	return { host, port };
}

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
