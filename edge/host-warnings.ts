import { pause } from "../lib/env/index.ts";
import { errorMessage } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/index.ts";
import { MissingHosts } from "../registrator/mapping/missing-hosts.ts";
import type { Overview } from "../registrator/reconcile/types.ts";
import type { Embedding } from "../registrator/sync/sync.ts";
import { fetchInternalNames } from "./agent.ts";

const intervalMs = 10_000;

/**
 * Extends the registrator's hooks so that a warning is logged when a container uses an internal name that is missing
 * from its `extra_hosts`. The containers are checked periodically until `stop` is aborted.
 */
export function withHostWarnings(embedding: Embedding, log: (line: string) => void, stop: AbortSignal): Embedding {
	const missing = new MissingHosts();
	let getOverview: (() => Overview) | undefined;

	async function warnPeriodically(): Promise<void> {
		while (!stop.aborted) {
			const runningIds = getOverview?.().containers.map(({ id }) => id) ?? [];
			for (const warning of await missing.newWarnings(runningIds, fetchInternalNames)) log(`warning: ${warning}`);
			await pause(intervalMs, nodeClock, stop);
		}
	}
	warnPeriodically().catch((error: unknown) =>
		log(`failed to check the containers' extra_hosts: ${errorMessage(error)}`),
	);

	return {
		...embedding,
		adapt: (source) => missing.wrapServiceSource(embedding.adapt?.(source) ?? source),
		onChange(state) {
			getOverview = state.overview;
			embedding.onChange?.(state);
		},
	};
}
