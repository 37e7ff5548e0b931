import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ConsumerLog } from "../datacenter/index.ts";
import type { Endpoints } from "../endpoints/index.ts";
import type { AgentMemberRecord } from "../local/index.ts";

const tickMs = 1_000;
/** An unchanged list is reported again after this time, because the leader forgets it after 90 s. */
const repeatMs = 30_000;
/** How often old entries are removed. */
const pruneMs = 10_000;
/** Time between reports of changes for each entry in the list, so that long lists do not keep the leader busy. */
const pauseMsPerEntry = 3;
/** Pause after another failure, such as a missing permission or leader. */
const retryMs = 5_000;
/** Pause after a server did not know the request, because it runs an older disco or Consul. */
const unsupportedMs = 10 * 60 * 1000;

/** Servers of Consul would log an error for each report. */
function isDiscoServer({ tags }: Pick<AgentMemberRecord, "tags">): boolean {
	return tags["role"] === "consul" && tags["build"]?.endsWith(":disco") === true;
}

/**
 * Reports the programs that use this agent to the leader: a second after a change, and every 30 s. Returns a function that ends the
 * reports.
 */
export function reportConsumers(parts: {
	readonly log: ConsumerLog;
	readonly node: string;
	readonly endpoints: Endpoints;
	readonly members: () => readonly Pick<AgentMemberRecord, "tags">[];
	readonly token: () => string;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { log, node, endpoints, members, token, clock, logger } = parts;
	let reported = 0;
	let entries = 0;
	let sentAtMs = clock.monotonicMs();
	let prunedAtMs = sentAtMs;
	let notBeforeMs = 0;
	let hasEnded = false;
	let timer = clock.after(tickMs, next);

	function next(): void {
		const nowMs = clock.monotonicMs();
		if (nowMs - prunedAtMs >= pruneMs) {
			prunedAtMs = nowMs;
			log.prune();
		}
		const pauseMs = log.version === reported ? repeatMs : Math.min(entries * pauseMsPerEntry, repeatMs);
		const isDue =
			log.version > 0 && nowMs >= notBeforeMs && nowMs - sentAtMs >= pauseMs && members().some(isDiscoServer);
		void (isDue ? report(nowMs) : Promise.resolve()).finally(() => {
			if (!hasEnded) timer = clock.after(tickMs, next);
		});
	}

	async function report(nowMs: number): Promise<void> {
		const { version } = log;
		const list = log.report();
		sentAtMs = nowMs;
		entries = list.Clients.length;
		try {
			await endpoints.consumers?.report(node, JSON.stringify(list), { datacenter: "", token: token() });
			reported = version;
		} catch (error) {
			const message = errorMessage(error);
			notBeforeMs = clock.monotonicMs() + (message.includes("rpc: can't find") ? unsupportedMs : retryMs);
			logger.debug("failed to report the programs that use this agent; trying again", { error: message });
		}
	}

	return () => {
		hasEnded = true;
		timer.cancel();
	};
}
