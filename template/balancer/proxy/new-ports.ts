import { listeningFailure } from "../sources/listeners.ts";

/** The TCP ports in the `bind` lines of HAProxy's file, each with one of its addresses. */
export type BoundPorts = ReadonlyMap<number, string>;

export function boundPorts(text: string): BoundPorts {
	const addresses = [...text.matchAll(/^[ \t]*bind[ \t]+(\S+)/gm)].flatMap(([, list = ""]) => list.split(","));

	const ports = new Map<number, string>();
	for (const address of addresses) {
		const [, host, port] = /^(?:ipv[46]@)?\*?\[?([\w.:-]*)\]?:(\d+)$/.exec(address) ?? [];
		if (port !== undefined) ports.set(Number(port), host || "0.0.0.0");
	}
	return ports;
}

/**
 * Returns why a port that a file adds cannot be opened. HAProxy must not try such a file, because it pauses all listeners of
 * the running process for two seconds while it waits for a port.
 */
export async function newPortProblem(wanted: BoundPorts, loaded: BoundPorts): Promise<string | undefined> {
	for (const [port, host] of wanted) {
		const failure = loaded.has(port) ? undefined : await listeningFailure(host, port);
		// HAProxy may have permissions that this process lacks.
		if (failure === "EADDRINUSE") return `HAProxy keeps its old file, because another program has the new port ${port}`;
	}
	return undefined;
}
