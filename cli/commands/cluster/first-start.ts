import type { RunningAgent } from "../../../agent/runtime/index.ts";
import type { Client } from "../../../client/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import { nodeClock } from "../../../lib/node/index.ts";

const readyMsMax = 30_000;

export const addServersAdvice = "Add two servers, so that the cluster can tolerate a server failure.";

/**
 * How many machines each of a new cluster's join tokens admits. With several uses, the user can run the same join
 * command on every machine.
 */
const initialTokenUses = { server: 2, client: 10 } as const;

/**
 * Returns the lines that explain how other machines join. If `withTokens` is true, this creates join tokens and
 * includes them. Otherwise, the lines show how to create the tokens, and contain no secrets.
 */
export async function formatJoinInstructions({ membership }: Client, withTokens: boolean): Promise<readonly string[]> {
	const joinLine = async (kind: "server" | "client") => {
		const { Token: token } = await membership.createJoinToken({ Kind: kind, Uses: initialTokenUses[kind] });
		return `${`To add ${initialTokenUses[kind]} ${kind}s, within 1 hour:`.padEnd(35)}disco cluster join ${token}`;
	};

	if (withTokens) return [await joinLine("server"), await joinLine("client")];
	return [
		"These commands print the join commands for other machines:",
		`  disco cluster token create -uses=${initialTokenUses.server} server`,
		`  disco cluster token create -uses=${initialTokenUses.client} client`,
	];
}

/**
 * Retries a call for up to 30 seconds. A new cluster rejects requests until its first leader has stored the initial ACL
 * tokens.
 */
export async function retryUntilInitialized<T>(call: () => Promise<T>): Promise<T> {
	const deadlineMs = nodeClock.monotonicMs() + readyMsMax;
	for (;;) {
		try {
			return await call();
		} catch (error) {
			if (nodeClock.monotonicMs() > deadlineMs)
				throw new DiscoError(
					"CLUSTER_INCOMPLETE",
					`the cluster is not fully initialized: ${errorMessage(error)}; run the same command again`,
				);
			await pause(100, nodeClock);
		}
	}
}

/**
 * Returns the address at which this machine's programs reach the agent: its first listener for plain HTTP over TCP.
 * Falls back to the default address if there is no such listener.
 */
export function localAddress({ http }: Pick<RunningAgent, "http">): string {
	const listener = http.find((each) => !("path" in each) && each.secure !== true);
	if (listener === undefined || "path" in listener) return "127.0.0.1:8500";
	const host = ["0.0.0.0", "::", ""].includes(listener.host) ? "127.0.0.1" : listener.host;
	return hostPort(host, listener.port);
}
