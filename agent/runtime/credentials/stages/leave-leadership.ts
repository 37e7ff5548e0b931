import type { Clock, Timer } from "../../../../lib/env/index.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import type { Logger } from "../../../../lib/log/index.ts";
import type { Leadership } from "../../../endpoints/index.ts";
import type { StateStore } from "../../../state/index.ts";

const pauseMs = 5_000;

/**
 * Hands the leadership to a server with the authority's key, if this server leads without it. This happens only in the first stage of a cluster
 * that was open before, and such a leader could not admit the other agents. Returns a function that stops this.
 */
export function leaveLeadership(parts: {
	readonly store: StateStore;
	readonly leadership: Leadership;
	readonly hasKey: () => boolean;
	/** Returns whether the server with this node ID is in the pool. */
	readonly isAlive: (nodeId: string) => boolean;
	readonly transfer: (nodeId: string) => Promise<void>;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { store, leadership, hasKey, isAlive, transfer, clock, logger } = parts;
	let timer: Timer | undefined;

	function look(): void {
		timer?.cancel();
		const { enrollment } = store;
		if (!leadership.leads() || hasKey() || enrollment.get().value?.stage === undefined) return;
		const successor = enrollment
			.admissions()
			.find(({ kind, isRemoved, nodeId }) => kind === "server" && !isRemoved && isAlive(nodeId));
		if (successor === undefined)
			logger.warn(
				"this server leads, but only a server that is not reachable can admit agents; start that one, or join this server with a token of it",
			);
		else
			transfer(successor.nodeId).catch((error: unknown) =>
				logger.warn("failed to hand the leadership to a server that can admit agents", { error: errorMessage(error) }),
			);
		timer = clock.after(pauseMs, look);
	}

	leadership.observe(look);
	return () => timer?.cancel();
}
