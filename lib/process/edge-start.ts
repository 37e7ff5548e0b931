/** Process 1 of disco-edge and the programs that it starts share these names (docs/internals/handover.md). */

import type { LocalContainers } from "../catalog/container-instances.ts";

export const edgeStartVariable = "DISCO_EDGE_START";

/**
 * `fresh`: nothing serves this machine. `resume`: an HAProxy still serves, and its programs have just stopped. `upgrade`: the same, and another
 * container continues if this one fails.
 */
export type EdgeStart = "fresh" | "resume" | "upgrade";

/** Returns undefined outside of disco-edge. */
export function edgeStartOf(env: Readonly<Record<string, string | undefined>>): EdgeStart | undefined {
	return (["fresh", "resume", "upgrade"] as const).find((start) => start === env[edgeStartVariable]);
}

/** With this variable, the agent does not print its banner. With `single`, it also leaves out how other machines join. */
export const edgeQuietVariable = "DISCO_EDGE_QUIET";

/** With this variable, the balancer gets the containers of its machine from its parent. */
export const edgeContainersVariable = "DISCO_EDGE_CONTAINERS";

/** The file in the agent's data directory in which it leaves the statuses of its checks for the next agent. */
export const handedChecksFile = "handed-checks.json";

export interface HaproxyCommand {
	readonly argv: readonly string[];
	readonly env: Readonly<Record<string, string>>;
}

export type ToBalancer =
	| { readonly kind: "containers"; readonly containers: LocalContainers }
	/** The new HAProxy listens, and no other one does. */
	| { readonly kind: "haproxy-started" }
	/** After `release` another balancer follows, and after `stop` none does. */
	| { readonly kind: "exit"; readonly reason: "release" | "stop" };

export type FromBalancer =
	| { readonly kind: "next-containers" }
	| { readonly kind: "start-haproxy"; readonly command: HaproxyCommand; readonly ports: string }
	/** Has a line for each route that is new or has another certificate. The first message may have none. */
	| { readonly kind: "routes"; readonly lines: readonly string[] };

export function sendToParent(message: FromBalancer): void {
	process.send?.(message);
}

/** Resolves with the next message of a kind, or with undefined when the signal is aborted. */
export function messageFromParent<Kind extends ToBalancer["kind"]>(
	kind: Kind,
	signal: AbortSignal,
): Promise<Extract<ToBalancer, { kind: Kind }> | undefined> {
	if (signal.aborted) return Promise.resolve(undefined);

	return new Promise((resolve) => {
		const end = (message?: ToBalancer) => {
			process.off("message", onMessage);
			signal.removeEventListener("abort", onAbort);
			resolve(message as Extract<ToBalancer, { kind: Kind }> | undefined);
		};
		const onMessage = (message: ToBalancer) => message.kind === kind && end(message);
		const onAbort = () => end();

		process.on("message", onMessage);
		signal.addEventListener("abort", onAbort);
	});
}
