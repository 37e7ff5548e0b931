import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { readEdgeStart } from "../../../lib/process/edge-start.ts";
import type { BalancerDependencies } from "../dependencies.ts";

const settleMs = 2_000;

/**
 * Decides when to trust the addresses of containers on other machines. After all machines have restarted, their agents
 * can only correct the catalog once the cluster has a leader, so trust begins shortly after the catalog's first
 * response. In disco-edge, a marker file passes that trust on to the next balancer process, unless HAProxy stops in
 * between.
 */
export class RemoteTrust {
	isSettled = false;
	readonly #dependencies: BalancerDependencies;
	readonly #file: string | undefined;
	#timer: Timer | undefined;

	constructor(dataDir: string, dependencies: BalancerDependencies) {
		this.#dependencies = dependencies;
		const start = dependencies.passive ? undefined : readEdgeStart(dependencies.environment);
		if (start === undefined) return;

		this.#file = join(dataDir, "run", "settled");
		if (start === "fresh") rmSync(this.#file, { force: true });
		this.isSettled = existsSync(this.#file);
	}

	catalogResponded(onSettled: () => void): void {
		const { clock, log } = this.#dependencies;

		this.#timer ??= clock.after(settleMs, () => {
			this.isSettled = true;
			onSettled();
			try {
				if (this.#file !== undefined) writeFileSync(this.#file, "");
			} catch (error) {
				log.warn(`routes: failed to write ${this.#file}: ${errorMessage(error)}`);
			}
		});
	}

	close(): void {
		this.#timer?.cancel();
	}
}
