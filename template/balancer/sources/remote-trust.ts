import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { edgeStartOf } from "../../../lib/process/edge-start.ts";
import type { BalancerDependencies } from "../dependencies.ts";

const settleMs = 2_000;

/**
 * Decides when the addresses of containers on other machines are trusted. If all machines have restarted, their agents can
 * correct the catalog only once it has a leader, so trust begins a moment after its first response. In disco-edge, a file
 * passes the trust on to the next balancer, unless HAProxy stops in between.
 */
export class RemoteTrust {
	isSettled = false;
	readonly #dependencies: BalancerDependencies;
	readonly #file: string | undefined;
	#timer: Timer | undefined;

	constructor(dataDir: string, dependencies: BalancerDependencies) {
		this.#dependencies = dependencies;
		const start = dependencies.passive ? undefined : edgeStartOf(dependencies.environment);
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
