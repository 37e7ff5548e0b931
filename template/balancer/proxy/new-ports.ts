import { hasFrontend, type RunningProxy } from "../sources/free-ports.ts";
import type { ProxyDependencies } from "./dependencies.ts";

interface Binding {
	readonly host: string;
	readonly frontend: string;
}

/** The TCP ports in the `bind` lines of HAProxy's configuration, each with one of its addresses. */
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
 * Returns why a newly added port cannot be opened. HAProxy must not try to load such a file, because it pauses all
 * listeners of the running process for two seconds while it waits for the port.
 */
export async function newPortProblem(
	wanted: BoundPorts,
	loaded: BoundPorts,
	proxy: RunningProxy,
	{ listeningFailure }: Pick<ProxyDependencies, "listeningFailure">,
): Promise<string | undefined> {
	for (const [port, { host, frontend }] of wanted) {
		const failure = loaded.has(port) ? undefined : await listeningFailure(host, port);
		// Ignore other errors, because HAProxy may have permissions that this process lacks.
		if (failure !== "EADDRINUSE") continue;

		// A starting HAProxy may have read a newer file than the one that it was started for.
		const isNewFrontend = ![...loaded.values()].some((binding) => binding.frontend === frontend);
		const isOurs = isNewFrontend && (await hasFrontend(proxy, frontend));
		if (isOurs) continue;
		if (isOurs === undefined)
			return `HAProxy keeps its old configuration, because the new port ${port} is in use and HAProxy has not confirmed that it owns it`;

		return `HAProxy keeps its old configuration, because another program is using the new port ${port}`;
	}
	return undefined;
}
