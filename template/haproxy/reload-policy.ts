import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/env/index.ts";

/**
 * Decides when to reload an HAProxy process that is missing backends or servers, which are called items here. Each
 * missing item triggers one reload. The reload is retried only if the same process keeps replying, which means that it
 * did not take effect.
 */
export interface ReloadPolicy {
	/** Called when a different process replies on this socket. */
	processChanged(socket: string): void;
	/**
	 * Called when the template's command has reloaded HAProxy with a changed file. Forgets all earlier attempts, because
	 * with the new file a reload may add items that it could not add before.
	 */
	reset(): void;
	/**
	 * Returns the missing items that a reload could still add to the process at this socket. Empty if a reload has
	 * already been tried or is in progress.
	 */
	selectFixableItems(socket: string, missingItems: readonly string[]): readonly string[];
	/** Records the start of a reload for these missing items. */
	begin(socket: string, missingItems: readonly string[]): void;
}

interface Attempt {
	readonly missingItems: readonly string[];
	/** The time after which the reload is retried if no new process has appeared. */
	readonly retryAtMs: number;
	/** The number of consecutive attempts, which determines the backoff. */
	readonly count: number;
	// Whether a new process has appeared since the attempt began.
	isReloaded: boolean;
}

const retryDelay = { firstMs: 10_000, maxMs: 600_000 };

/**
 * Creates the reload policy. `onStillMissing` is called with the items that are still missing after a reload. Those
 * items do not trigger another reload.
 */
export function createReloadPolicy(
	clock: Clock,
	onStillMissing: (socket: string, missingItems: readonly string[]) => void,
): ReloadPolicy {
	const attempts = new Map<string, Attempt>();
	const unfixableBySocket = new Map<string, Set<string>>();

	return {
		processChanged(socket) {
			const attempt = attempts.get(socket);
			if (attempt !== undefined) attempt.isReloaded = true;
		},

		reset() {
			attempts.clear();
			unfixableBySocket.clear();
		},

		selectFixableItems(socket, missingItems) {
			const unfixable = unfixableBySocket.get(socket) ?? new Set();
			unfixableBySocket.set(socket, unfixable);
			// Forget items that have appeared since, so that they can trigger a reload if they go missing again.
			for (const item of unfixable) if (!missingItems.includes(item)) unfixable.delete(item);

			const attempt = attempts.get(socket);
			if (attempt?.isReloaded === true) {
				attempts.delete(socket);
				const stillMissing = missingItems.filter((item) => attempt.missingItems.includes(item) && !unfixable.has(item));
				for (const item of stillMissing) unfixable.add(item);
				if (stillMissing.length > 0) onStillMissing(socket, stillMissing);
			} else if (attempt !== undefined && clock.monotonicMs() < attempt.retryAtMs) return [];

			return missingItems.filter((item) => !unfixable.has(item));
		},

		begin(socket, missingItems) {
			const count = (attempts.get(socket)?.count ?? 0) + 1;
			const retryAtMs = clock.monotonicMs() + backoffMs(retryDelay, count);
			attempts.set(socket, { missingItems, count, retryAtMs, isReloaded: false });
		},
	};
}
