import { readFile } from "node:fs/promises";

/**
 * The limit that the warning recommends. Besides HTTP connections, it leaves enough descriptors for the Raft log,
 * snapshots, checks, gossip and DNS.
 */
const recommendedLimit = 65_536;

/**
 * Returns a warning if the descriptor limit is lower than the number of connections that the HTTP API accepts, or
 * undefined if the limit is high enough or unknown. `limits` is the content of `/proc/self/limits`. Checking the soft
 * limit is enough, because Node has raised it to the hard limit at startup.
 */
export function descriptorWarning(limits: string, connectionsMax: number): string | undefined {
	const [, soft] = /^Max open files\s+(\d+|unlimited)/m.exec(limits) ?? [];
	if (soft === undefined || soft === "unlimited") return undefined;
	if (Number(soft) >= connectionsMax) return undefined;
	return `only ${soft} file descriptors may be open, fewer than the ${connectionsMax} connections that the HTTP API accepts; raise the limit to ${recommendedLimit} with ulimit -n, LimitNOFILE= (systemd) or --ulimit nofile= (docker)`;
}

/** Returns the warning for this process, if any. The file with the limits exists only on Linux. */
export async function checkDescriptorLimit(connectionsMax: number): Promise<string | undefined> {
	const limits = await readFile("/proc/self/limits", "utf8").catch(() => "");
	return descriptorWarning(limits, connectionsMax);
}
