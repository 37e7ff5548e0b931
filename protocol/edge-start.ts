/**
 * Defines the names and IPC messages that process 1 of disco-edge shares with the programs that it starts, such as the
 * agent and the balancer. See docs/internals/handover.md.
 */

import type { LocalContainers } from "./catalog/container-instances.ts";

/** The environment variable in which process 1 passes the `EdgeStart` value to its programs. */
export const edgeStartVariable = "DISCO_EDGE_START";

/**
 * The situation in which disco-edge starts its programs.
 *
 * - `fresh`: nothing is serving on this machine yet.
 * - `resume`: an HAProxy is still serving, but the programs that managed it have just stopped.
 * - `upgrade`: like `resume`, but another container takes over if this one fails.
 */
export type EdgeStart = "fresh" | "resume" | "upgrade";

/** Returns how disco-edge was started, or undefined outside of disco-edge. */
export function readEdgeStart(env: Readonly<Record<string, string | undefined>>): EdgeStart | undefined {
	return (["fresh", "resume", "upgrade"] as const).find((start) => start === env[edgeStartVariable]);
}

/**
 * If this variable is set, the agent does not print its banner. If it is `single`, the instructions for joining other
 * machines are omitted too.
 */
export const edgeQuietVariable = "DISCO_EDGE_QUIET";

/** If this variable is set, the balancer receives the list of local containers from its parent process. */
export const edgeContainersVariable = "DISCO_EDGE_CONTAINERS";

/** The file in the data directory where an agent saves its check statuses for the agent that replaces it. */
export const checkHandoverFile = "handed-checks.json";

/**
 * At a fresh start, disco-edge renames `checkHandoverFile` to this. The agent may still use the statuses, but must have
 * its containers confirmed, because nothing was watching Docker in the meantime.
 */
export const unwatchedChecksFile = "unwatched-checks.json";

export interface HaproxyCommand {
	readonly argv: readonly string[];
	readonly env: Readonly<Record<string, string>>;
}

/** A message from process 1 to the balancer. */
export type ToBalancer =
	// The containers on this machine, in response to `next-containers`.
	| { readonly kind: "containers"; readonly containers: LocalContainers }
	/** The new HAProxy is now the only one that is listening. */
	| { readonly kind: "haproxy-started" }
	/** The balancer must exit. With `release`, another balancer takes over. With `stop`, there is no successor. */
	| { readonly kind: "exit"; readonly reason: "release" | "stop" };

/** A message from the balancer to process 1. */
export type FromBalancer =
	// Requests the next `containers` message.
	| { readonly kind: "next-containers" }
	// Asks process 1 to start HAProxy with this command.
	| { readonly kind: "start-haproxy"; readonly command: HaproxyCommand; readonly ports: string }
	// Describes HAProxy's ports after a reload has opened those for HTTP and HTTPS.
	| { readonly kind: "ports"; readonly ports: string }
	/**
	 * Contains one line for each route that is new or whose certificate has changed. The first message may have no lines.
	 */
	| { readonly kind: "routes"; readonly lines: readonly string[] };

export function sendToParent(message: FromBalancer): void {
	process.send?.(message);
}

/** Resolves with the parent's next message of the given kind, or with undefined if the signal is aborted. */
export function waitForParentMessage<Kind extends ToBalancer["kind"]>(
	kind: Kind,
	signal: AbortSignal,
): Promise<Extract<ToBalancer, { kind: Kind }> | undefined> {
	if (signal.aborted) return Promise.resolve(undefined);

	return new Promise((resolve) => {
		const settle = (message?: ToBalancer) => {
			process.off("message", onMessage);
			signal.removeEventListener("abort", onAbort);
			resolve(message as Extract<ToBalancer, { kind: Kind }> | undefined);
		};
		const onMessage = (message: ToBalancer) => message.kind === kind && settle(message);
		const onAbort = () => settle();

		process.on("message", onMessage);
		signal.addEventListener("abort", onAbort);
	});
}
