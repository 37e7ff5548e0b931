import { type Client, watch } from "../../client/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import type { Dependency, ServiceInstanceRecord } from "../dependencies/index.ts";
import { EmptyHold } from "./empty-hold.ts";

export interface CatalogSettings {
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
	readonly onInstances: (records: readonly ServiceInstanceRecord[], index: number) => void;
	/** Called with a message when a query has failed and will be repeated, and with undefined when a query succeeds. */
	readonly onError: (message: string | undefined) => void;
	/** Called when an empty answer is ignored for now. */
	readonly onHeld: () => void;
}

/** Follows the instances of a service until `signal` is aborted. It retries after every failure, and keeps the last known instances meanwhile. */
export async function followInstances(settings: CatalogSettings): Promise<void> {
	const { client, clock, random, waitMs, signal, dependency } = settings;
	const hold = new EmptyHold(clock, settings.emptyHoldMs, settings.hadServers);
	const replies = watch(
		async (query) => {
			const reply = await dependency.fetch({ client, clock }, { ...query, consistency: "default" });
			settings.onError(undefined);
			return { ...reply, knownLeader: true };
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
	signal.addEventListener("abort", () => hold.cancel(), { once: true });
	for await (const { value, index } of replies) {
		const records = value as readonly ServiceInstanceRecord[];
		if (hold.delays(records.length, index, () => settings.onInstances(records, index))) settings.onHeld();
	}
}
