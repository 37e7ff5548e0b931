import type { BoundPorts } from "../../template/haproxy/index.ts";
import { hasFrontend, type RunningProxy } from "../sources/free-ports.ts";
import type { ProxyDependencies } from "./dependencies.ts";

/**
 * Returns why a port that a new configuration adds cannot be opened, or undefined if all can. HAProxy must not try to
 * load such a configuration, because it pauses all listeners of the running process for two seconds while it waits for
 * the port.
 */
export async function newPortProblem(
	configured: BoundPorts,
	loaded: BoundPorts,
	proxy: RunningProxy,
	{ listeningFailure }: Pick<ProxyDependencies, "listeningFailure">,
): Promise<string | undefined> {
	for (const [port, { host, frontend }] of configured) {
		const failure = loaded.has(port) ? undefined : await listeningFailure(host, port);
		// Only a port that is in use counts. Other errors may not apply to HAProxy, which can have permissions that this
		// process lacks.
		if (failure !== "EADDRINUSE") continue;

		// HAProxy itself may be using the port: while it was starting, it may have read a newer file than the one that we
		// know as loaded. `hasFrontend` returns undefined if HAProxy does not reply.
		const isNewFrontend = ![...loaded.values()].some((binding) => binding.frontend === frontend);
		const isUsedByHaproxy = isNewFrontend && (await hasFrontend(proxy, frontend));
		if (isUsedByHaproxy) continue;
		if (isUsedByHaproxy === undefined)
			return `HAProxy keeps its old configuration, because the new port ${port} is in use and HAProxy has not confirmed that it owns that port`;

		return `HAProxy keeps its old configuration, because another program is using the new port ${port}`;
	}
	return undefined;
}
