import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/env/index.ts";

/**
 * Decides when to reload a HAProxy whose process lacks something: once for each missing thing, and again only if the reload did
 * not happen.
 */
export interface Reloads {
	/** Called when another process answers at this socket. */
	processChanged(socket: string): void;
	/** Called when the template's command has reloaded the file's structure: after that, another reload may help again. */
	reset(): void;
	/**
	 * Returns the missing things that a reload could still bring to the process at this socket. Empty if a reload has already
	 * been tried, or is in progress.
	 */
	worthTrying(socket: string, lacking: readonly string[]): readonly string[];
	/** Records that a reload for these missing things begins. */
	begin(socket: string, lacking: readonly string[]): void;
}

interface Attempt {
	readonly lacking: readonly string[];
	/** When to reload again if the same process still answers, because it did not receive the reload. */
	readonly againAtMs: number;
	readonly count: number;
	isReloaded: boolean;
}

const retryDelay = { firstMs: 10_000, maxMs: 600_000 };

/**
 * Creates the decision logic. `onUseless` is called with the things that the new process lacks, too; no further reload is made
 * for them.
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
			} else if (attempt !== undefined && clock.monotonicMs() < attempt.againAtMs) return [];
			return lacking.filter((one) => !known.has(one));
		},
		begin(socket, lacking) {
			const count = (attempts.get(socket)?.count ?? 0) + 1;
			const againAtMs = clock.monotonicMs() + backoffMs(retryDelay, count);
			attempts.set(socket, { lacking, count, againAtMs, isReloaded: false });
		},
	};
}
