import { type Client, watch } from "../../client/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import type { Dependency, ServiceInstanceRecord } from "../dependencies/index.ts";

export interface CatalogSettings<Instance = ServiceInstanceRecord> {
	readonly client: Client;
	readonly clock: Clock;
	readonly random: Random;
	readonly waitMs: number;
	/** Reads the instances of the service. */
	readonly dependency: Pick<Dependency, "fetch">;
	/** How long to ignore an empty answer after the agent has lost its data. */
	readonly emptyHoldMs: number;
	/** Whether HAProxy had servers of this service before the first answer. */
	readonly hadServers: boolean;
	readonly signal: AbortSignal;
	readonly onInstances: (records: readonly Instance[], index: number) => void;
	/** Called with a message when a query has failed and will be repeated, and with undefined when a query succeeds. */
	readonly onError: (message: string | undefined) => void;
	/** Called when an empty answer is ignored for now. */
	readonly onHeld: () => void;
}

/**
 * Follows the instances of a service until `signal` is aborted. It retries after every failure, and keeps the last known
 * instances meanwhile.
 *
 * An empty answer with a lower index than an earlier one comes from an agent that has lost its data (it was restarted, or
 * restored from an old snapshot). The services will register again soon, so the last known instances are kept until then. In the
 * same way, an empty first answer does not remove the servers that HAProxy already has. If the answer is still empty after
 * `emptyHoldMs`, it is accepted.
 */
export async function followInstances<Instance = ServiceInstanceRecord>(
	settings: CatalogSettings<Instance>,
): Promise<void> {
	const { client, clock, random, waitMs, signal, dependency } = settings;
	let indexMax = settings.hadServers ? Number.POSITIVE_INFINITY : 0;
	let had = settings.hadServers;
	let held: { cancel(): void } | undefined;
	const answers = watch(
		async (query) => {
			const answer = await dependency.fetch({ client, clock }, { ...query, consistency: "default" });
			settings.onError(undefined);
			return { ...answer, knownLeader: true };
		},
		{
			clock,
			random,
			signal,
			waitMs,
			// These pauses are short, because the load balancer misses every change during a pause.
			backoff: { firstMs: 100, maxMs: 5_000 },
			onError: ({ error }) => {
				settings.onError(error.message);
				return "retry";
			},
		},
	);
	const give = (records: readonly Instance[], index: number) => {
		had = records.length > 0;
		settings.onInstances(records, index);
	};
	signal.addEventListener("abort", () => held?.cancel(), { once: true });
	for await (const { value, index } of answers) {
		const records = value as readonly Instance[];
		const lost = index < indexMax;
		held?.cancel();
		held = undefined;
		if (records.length === 0 && had && lost && settings.emptyHoldMs > 0) {
			settings.onHeld();
			held = clock.after(settings.emptyHoldMs, () => give(records, index));
			continue;
		}
		indexMax = index;
		give(records, index);
	}
}
