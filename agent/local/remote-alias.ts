import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock, Random, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Endpoints } from "../endpoints/index.ts";
import { type AliasOutcome, type AliasTarget, computeAliasOutcome } from "./alias.ts";

export interface RemoteAliasOptions {
	readonly endpoints: Endpoints;
	readonly clock: Clock;
	readonly random: Random;
	readonly token: () => string;
	readonly report: (outcome: AliasOutcome) => void;
}

/** Maximum wait time of a blocking query, the same as for the agent's other queries. */
const waitMsMax = 5 * 60_000;
/** Delay after a failed query. It doubles up to `maxMs`, with jitter. */
const retryDelay = { firstMs: 1_000, maxMs: 60_000 };

/**
 * Runs an alias check, which mirrors the health of another node or of one of its services. Watches the target's checks
 * in the catalog with blocking queries. Reports the status immediately and after each change, until the returned
 * function is called. `localNodeName` is the name of this agent's node.
 */
export function followRemoteAlias(target: AliasTarget, localNodeName: string, options: RemoteAliasOptions): () => void {
	const { endpoints, clock, random } = options;
	const controller = new AbortController();
	let timer: Timer | undefined;
	let failures = 0;

	async function poll(minIndex: number): Promise<void> {
		const read = { datacenter: "", token: options.token(), consistency: "stale", signal: controller.signal } as const;
		try {
			const checks = await endpoints.health.node(target.node, { ...read, minIndex, maxWaitMs: waitMsMax });
			const node = await endpoints.catalog.node(target.node, { ...read, minIndex: 0, maxWaitMs: 0 });
			if (controller.signal.aborted) return;

			failures = 0;
			const serviceExists = node.value?.services.some(({ id }) => id === target.serviceId) ?? false;
			const isAliasedNodeMissing = node.value === undefined && target.serviceId === "";
			options.report(
				isAliasedNodeMissing
					? { status: "critical", output: `Node ${target.node} could not be found` }
					: computeAliasOutcome(target, serviceExists, checks.value, localNodeName),
			);

			// The index goes backwards when a snapshot is restored. In that case, start again from the lowest index, so that
			// the next query does not block.
			const nextIndex = checks.index < minIndex ? 0 : checks.index;
			// Query at most once every 100 ms, however often the node changes.
			timer = clock.after(100, () => void poll(Math.max(1, nextIndex)));
		} catch (error) {
			if (controller.signal.aborted) return;
			options.report({
				status: "critical",
				output: `Failure checking aliased node or service: ${errorMessage(error)}`,
			});

			const pauseMs = backoffMs(retryDelay, ++failures);
			timer = clock.after(pauseMs * (0.5 + random.next()), () => void poll(0));
		}
	}

	void poll(0);
	return () => {
		controller.abort();
		timer?.cancel();
	};
}
