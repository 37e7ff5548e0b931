import { type Client, watch } from "../../client/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import { isDenial } from "../../protocol/tools/denial-tracker.ts";
import type { Dependency, Fetched, Selection, ServiceInstanceRecord } from "../dependencies/index.ts";
import { EmptyHold } from "./empty-hold.ts";

export interface FollowSettings {
	readonly client: Client;
	readonly clock: Clock;
	readonly random: Random;
	readonly waitMs: number;
	readonly dependency: Pick<Dependency, "fetch">;
	readonly signal: AbortSignal;
	/** Called with a message when a query has failed and will be retried, and with undefined when a query succeeds. */
	readonly onError: (message: string | undefined) => void;
	/** Has an entry for each watch whose reads are denied, until one succeeds or the watch ends. */
	readonly deniedWatches?: Set<unknown> | undefined;
}

/** The settings for the instances of a service, which `dependency` reads. */
export interface CatalogSettings extends FollowSettings {
	/** How long to ignore an empty result after the agent has lost its data. */
	readonly emptyHoldMs: number;
	/** Whether HAProxy had servers for this service before the first result arrived. */
	readonly hadServers: boolean;
	readonly onInstances: (records: readonly ServiceInstanceRecord[], index: number) => void;
	/** Called with what the agent says about the filter: which instances do not match it, or why it is invalid. */
	readonly onFilter?: (result: Selection | Error) => void;
	/** Called when an empty result is held back because the agent may have lost its data (see `EmptyHold`). */
	readonly onHeld: () => void;
}

/**
 * Watches the instances of a service until `signal` is aborted. It retries after every failure, and keeps the last
 * known instances in the meantime.
 */
export async function followInstances(settings: CatalogSettings): Promise<void> {
	const hold = new EmptyHold(settings.clock, settings.emptyHoldMs, settings.hadServers);
	settings.signal.addEventListener("abort", () => hold.cancel(), { once: true });

	for await (const fetched of follow(settings)) {
		// The watch passes each result on as it is.
		const { value, index, selection }: Fetched = fetched;
		if (selection !== undefined) settings.onFilter?.(selection);
		if (value instanceof Error) {
			settings.onFilter?.(value);
			continue;
		}

		const records = value as readonly ServiceInstanceRecord[];
		if (hold.holdOrAccept(records.length, index, () => settings.onInstances(records, index))) settings.onHeld();
	}
}

/** Yields each result of a dependency until `signal` is aborted, and retries after every failure. */
export function follow(settings: FollowSettings) {
	const { client, clock, random, waitMs, signal, dependency, deniedWatches } = settings;
	signal.addEventListener("abort", () => deniedWatches?.delete(settings), { once: true });

	return watch(
		async (query) => {
			const result = await dependency.fetch({ client, clock }, { ...query, consistency: "default" });
			deniedWatches?.delete(settings);
			settings.onError(undefined);
			return { ...result, knownLeader: true };
		},
		{
			clock,
			random,
			signal,
			waitMs,
			// The pauses are short, because the load balancer sees no changes while we wait.
			backoff: { firstMs: 100, maxMs: 5_000 },
			burstPauseMs: 50,
			agentReturn: client.agentReturn,
			onError: ({ error }) => {
				if (isDenial(error) && !signal.aborted) deniedWatches?.add(settings);
				settings.onError(error.message);
				return "retry";
			},
		},
	);
}
