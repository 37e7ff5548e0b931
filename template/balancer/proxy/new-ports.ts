import { hasFrontend, type RunningProxy } from "../sources/free-ports.ts";
import type { ProxyDependencies } from "./dependencies.ts";

interface Binding {
	readonly host: string;
	readonly frontend: string;
}

/** The TCP ports in the `bind` lines of HAProxy's file, each with one of its addresses. */
export type BoundPorts = ReadonlyMap<number, Binding>;

export function boundPorts(text: string): BoundPorts {
	const ports = new Map<number, Binding>();
	let frontend = "";

	for (const [, keyword, value = ""] of text.matchAll(/^[ \t]*(bind|frontend|listen)[ \t]+(\S+)/gm)) {
		if (keyword !== "bind") {
			frontend = value;
			continue;
		}
		for (const address of value.split(",")) {
			const [, host, port] = /^(?:ipv[46]@)?\*?\[?([\w.:-]*)\]?:(\d+)$/.exec(address) ?? [];
			if (port !== undefined) ports.set(Number(port), { host: host || "0.0.0.0", frontend });
		}
	}
	return ports;
}

/**
 * Returns why a port that a file adds cannot be opened. HAProxy must not try such a file, because it pauses all listeners of
 * the running process for two seconds while it waits for a port.
 */
export async function newPortProblem(
	wanted: BoundPorts,
	loaded: BoundPorts,
	proxy: RunningProxy,
	{ listeningFailure }: Pick<ProxyDependencies, "listeningFailure">,
): Promise<string | undefined> {
	for (const [port, { host, frontend }] of wanted) {
		const failure = loaded.has(port) ? undefined : await listeningFailure(host, port);
		// HAProxy may have permissions that this process lacks.
		if (failure !== "EADDRINUSE") continue;

		// A starting HAProxy may have read a newer file than the one that it was started for.
		const isNewFrontend = ![...loaded.values()].some((binding) => binding.frontend === frontend);
		const isOurs = isNewFrontend && (await hasFrontend(proxy, frontend));
		if (isOurs) continue;
		if (isOurs === undefined)
			return `HAProxy keeps its old file, because it has not said whether it has the new port ${port}`;

		return `HAProxy keeps its old file, because another program has the new port ${port}`;
	}
	return undefined;
}
