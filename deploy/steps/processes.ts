/**
 * Recognizes proxies by the processes in their containers. Nothing else about a container shows that it is a proxy, or
 * how it resolves its upstream's address.
 */
import { DiscoError } from "../../lib/errors.ts";
import type { Host } from "../adapters/hosts.ts";
import type { Container } from "../plan/container.ts";

/**
 * Matches the programs that resolve a name only once, at startup, and so must be restarted when an address changes.
 * Other programs are restarted only if a probe fails.
 */
const cachingProxyPattern = /^(?:\S*\/)?(?:nginx|haproxy)\b/;
/** A proxy that disco-template runs gets its addresses from that tool. */
const templatePattern = /\bdisco-template\b/;

export async function cachesAddresses(host: Host, container: Container): Promise<boolean> {
	const lines = await readProcesses(host, container);
	return lines.some((line) => cachingProxyPattern.test(line)) && !lines.some((line) => templatePattern.test(line));
}

/** Returns an empty list if the container has just stopped, or if Docker cannot list its processes. */
function readProcesses({ engine }: Host, { Id }: Container): Promise<readonly string[]> {
	return engine.processes(Id).catch((error: unknown) => {
		if (!(error instanceof DiscoError && error.code.startsWith("DOCKER_"))) throw error;
		return [];
	});
}
