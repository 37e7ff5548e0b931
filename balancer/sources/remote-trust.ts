import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { readEdgeStart } from "../../protocol/edge-start.ts";
import type { BalancerDependencies } from "../dependencies.ts";

/** How long the other machines get to correct the catalog, counted from its first response. */
const settleMs = 2_000;

/**
 * Decides when to trust the catalog's addresses of containers on other machines. After all machines have restarted,
 * those addresses may be outdated, and the agents can only correct them once the cluster has a leader. So trust begins
 * shortly after the catalog's first response.
 *
 * In disco-edge, a marker file passes that trust on to the next balancer process, so that it does not wait again. The
 * file is removed if HAProxy has stopped in between.
 */
export class RemoteTrust {
	/** Whether the addresses are trusted. */
	isSettled = false;
	readonly #dependencies: BalancerDependencies;
	readonly #markerFile: string | undefined;
	#timer: Timer | undefined;

	constructor(dataDir: string, dependencies: BalancerDependencies) {
		this.#dependencies = dependencies;
		const start = dependencies.passive ? undefined : readEdgeStart(dependencies.environment);
		if (start === undefined) return;

		this.#markerFile = join(dataDir, "run", "settled");
		if (start === "fresh") rmSync(this.#markerFile, { force: true });
		this.isSettled = existsSync(this.#markerFile);
	}

	/** Starts the wait on the first call, and calls `onSettled` when it is over. Later calls do nothing. */
	catalogResponded(onSettled: () => void): void {
		const { clock, log } = this.#dependencies;

		this.#timer ??= clock.after(settleMs, () => {
			this.isSettled = true;
			onSettled();
			try {
				if (this.#markerFile !== undefined) writeFileSync(this.#markerFile, "");
			} catch (error) {
				log.warn(`routes: failed to write ${this.#markerFile}: ${errorMessage(error)}`);
			}
		});
	}

	close(): void {
		this.#timer?.cancel();
	}
}
