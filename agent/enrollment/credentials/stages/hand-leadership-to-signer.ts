import type { Clock, Timer } from "../../../../lib/env/index.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import type { Logger } from "../../../../lib/log/index.ts";
import type { Leadership } from "../../../endpoints/index.ts";
import type { StateStore } from "../../../state/index.ts";

const retryMs = 5_000;

/**
 * Transfers leadership to a server that has the CA key whenever this server becomes the leader without having it,
 * because such a leader cannot admit other agents. This happens only in the first stage of securing an existing
 * cluster, before all servers have received the key. Returns a function that stops the checks.
 */
export function handLeadershipToSigner(parts: {
	readonly store: StateStore;
	readonly leadership: Leadership;
	/** Returns whether this server has the CA key. */
	readonly hasKey: () => boolean;
	/** Returns whether the server with this node ID is in the pool. */
	readonly isAlive: (nodeId: string) => boolean;
	readonly transfer: (nodeId: string) => Promise<void>;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { store, leadership, hasKey, isAlive, transfer, clock, logger } = parts;
	let timer: Timer | undefined;

	function transferIfNeeded(): void {
		timer?.cancel();
		const { enrollment } = store;
		if (!leadership.isLeader() || hasKey() || enrollment.get().value?.stage === undefined) return;

		const successor = enrollment
			.admissions()
			.find(({ kind, isRemoved, nodeId }) => kind === "server" && !isRemoved && isAlive(nodeId));
		if (successor === undefined)
			logger.warn(
				"new agents cannot join: this server is the leader but does not have the CA key, and the server that has the key is unreachable. Start the unreachable server. Alternatively, if you have a join token from that server, use the token to join this server to the cluster",
			);
		else
			transfer(successor.nodeId).catch((error: unknown) =>
				logger.warn("failed to transfer leadership to a server that can admit agents", { error: errorMessage(error) }),
			);

		timer = clock.after(retryMs, transferIfNeeded);
	}

	leadership.observe(transferIfNeeded);
	return () => timer?.cancel();
}
