import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/env/index.ts";

/**
 * Decides when to reload an HAProxy process that is missing backends or servers: once for each missing item, and again
 * only if that reload did not happen.
 */
export interface Reloads {
	/** Called when a different process replies on this socket. */
	processChanged(socket: string): void;
	/** Called when the template's command has loaded a new file structure. After that, another reload may help again. */
	reset(): void;
	/**
	 * Returns the missing items that a reload could still add to the process at this socket. Empty if a reload has
	 * already been tried or is in progress.
	 */
	worthTrying(socket: string, lacking: readonly string[]): readonly string[];
	/** Records the start of a reload for these missing items. */
	begin(socket: string, lacking: readonly string[]): void;
}

interface Attempt {
	readonly lacking: readonly string[];
	/** When to retry the reload if the same process is still replying, which means that it was not reloaded. */
	readonly retryAtMs: number;
	readonly count: number;
	isReloaded: boolean;
}

const retryDelay = { firstMs: 10_000, maxMs: 600_000 };

/**
 * Creates the reload policy. `onStillMissing` is called with the items that the new process is missing as well. They
 * trigger no more reloads.
 */
export function createReloads(clock: Clock, onUseless: (socket: string, lacking: readonly string[]) => void): Reloads {
	const attempts = new Map<string, Attempt>();
	const useless = new Map<string, Set<string>>();

	return {
		processChanged(socket) {
			const attempt = attempts.get(socket);
			if (attempt !== undefined) attempt.isReloaded = true;
		},

		reset() {
			attempts.clear();
			useless.clear();
		},

		worthTrying(socket, lacking) {
			const known = useless.get(socket) ?? new Set();
			useless.set(socket, known);
			for (const one of known) if (!lacking.includes(one)) known.delete(one);

			const attempt = attempts.get(socket);
			if (attempt?.isReloaded === true) {
				attempts.delete(socket);
				const still = lacking.filter((one) => attempt.lacking.includes(one) && !known.has(one));
				for (const one of still) known.add(one);
				if (still.length > 0) onUseless(socket, still);
			} else if (attempt !== undefined && clock.monotonicMs() < attempt.retryAtMs) return [];

			return lacking.filter((one) => !known.has(one));
		},

		begin(socket, lacking) {
			const count = (attempts.get(socket)?.count ?? 0) + 1;
			const retryAtMs = clock.monotonicMs() + backoffMs(retryDelay, count);
			attempts.set(socket, { lacking, count, retryAtMs, isReloaded: false });
		},
	};
}
