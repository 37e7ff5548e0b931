import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, isClientError } from "../../client/index.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeMaintenanceId } from "../../protocol/api/index.ts";

const pollMs = 1_000;
const timeoutMs = 2_000;
/** How long the sites stay up after the health path has begun to fail. Docker allows 10 s for the whole stop. */
const leaveMs = 3_000;

interface Dependencies {
	readonly client: { readonly agent: Pick<Client["agent"], "checks"> };
	readonly clock: Clock;
	readonly log: Logger;
	readonly signal: AbortSignal;
	readonly onChange: () => void;
}

/**
 * Decides what the health path tells a provider's load balancer. It asks the local agent, which needs no leader. While
 * the agent is silent, its last answer holds, also across a restart: otherwise each handover would take the machine out
 * of service, or a reboot would end its maintenance.
 */
export class MachineHealth {
	readonly #file: string;
	readonly #deps: Dependencies;
	#lastAnswer: string;
	#isLeaving = false;

	constructor(dataDir: string, deps: Dependencies) {
		this.#file = join(dataDir, "machine-health");
		this.#deps = deps;
		this.#lastAnswer = existsSync(this.#file) ? readFileSync(this.#file, "utf8") : "";
	}

	get isInService(): boolean {
		return this.#lastAnswer === "serving" && !this.#isLeaving;
	}

	/** Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		const { client, clock, log, signal, onChange } = this.#deps;
		const filter = `CheckID == "${nodeMaintenanceId}"`;

		for (; !signal.aborted; await pause(pollMs, clock, signal)) {
			const checks = await client.agent.checks({ filter, timeoutMs }).catch((error: unknown) => {
				// The reads of the catalog already report why the agent is failing.
				if (!isClientError(error)) throw error;
			});
			const answer = checks && (nodeMaintenanceId in checks ? "maintenance" : "serving");
			if (answer === undefined || answer === this.#lastAnswer) continue;

			this.#lastAnswer = answer;
			onChange();
			try {
				writeFileSync(this.#file, answer);
			} catch (error) {
				log.warn(`failed to save the state of the health path for the next start: ${errorMessage(error)}`);
			}
		}
	}

	/** Makes the health path fail before a planned stop, and resolves when the ports may close. */
	async leave(): Promise<void> {
		const { clock, signal, onChange } = this.#deps;
		const wasInService = this.isInService;
		this.#isLeaving = true;
		onChange();
		if (wasInService) await pause(leaveMs, clock, signal);
	}
}
