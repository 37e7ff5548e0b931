import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { defaultHistoryRules, type RuntimeConfig } from "../config/index.ts";
import type { Endpoints } from "../endpoints/index.ts";
import type { StateEngine } from "../leader/index.ts";

/**
 * Writes the KV history rules (`kv_history`), which say how many revisions of which keys to keep, to the state whenever
 * this server becomes the leader. It also does so after a restore, because a snapshot brings its own rules (or none, if
 * it comes from Consul). Returns a function that writes the rules again.
 */
export function applyHistoryRules(
	config: RuntimeConfig,
	deps: {
		readonly engine: StateEngine;
		readonly kv: Endpoints["kv"];
		readonly clock: Clock;
		readonly logger: Logger;
	},
): () => Promise<void> {
	const { engine, kv, clock, logger } = deps;
	const { store, leadership } = engine;

	async function apply(): Promise<void> {
		const hasRules = store.kvHistoryRules().length > 0;
		// Without configured rules, keep the stored ones. If there are none either, use the defaults, except with
		// `-compat`.
		const fallbackRules = hasRules || config.compat ? undefined : defaultHistoryRules;
		const rules = config.kvHistory ?? fallbackRules;
		if (rules === undefined || leadership?.isLeader() === false) return;

		await kv
			.keepHistory?.(rules, { datacenter: "", token: "" })
			.catch((error: unknown) => logger.warn("failed to apply kv_history", { error: errorMessage(error) }));
	}

	leadership?.observe(() => void apply());
	// Defer the write, because observers are called during the restore and must not write until it has finished.
	store.observe({ onRestored: () => void clock.after(0, () => void apply()) });
	return apply;
}
