import { acquireLock, type Client, type HeldLock } from "../../client/index.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ReadyProbe } from "./ready.ts";
import {
	countFailures,
	judgeVersion,
	parseRollouts,
	type Rollout,
	type Standing,
	withFailure,
	withSuccess,
} from "./rollouts.ts";

/**
 * Settings for a rolling restart across several disco-env processes that have the same sources. The processes take
 * turns through a lock in the KV store. They count failed restarts in the key `LOCK/.waves`, so that bad variables are
 * not rolled out to all of them.
 */
export interface RollingConfig {
	/** KV path of the lock; processes with the same path wait for each other. */
	readonly lock: string;
	/** Number of processes that may restart their commands at the same time. */
	readonly limit: number;
	/** How to check that the restarted command is ready. If undefined, the turn ends without a check. */
	readonly ready: ReadyProbe | undefined;
	readonly readyTimeoutMs: number;
	/** Number of failed restarts after which no other process restarts with the same variables. */
	readonly abortAfter: number;
}

const retryMs = 2_000;
/** Maximum number of check-and-set attempts to change the record while other processes are writing too. */
const casAttemptsMax = 20;

/**
 * Waits for the restart lock, retrying after errors. `onError` gets their messages, or undefined for an outage.
 * Returns undefined if `signal` is aborted first.
 */
export async function acquireRestartLock(options: {
	readonly client: Client;
	readonly config: RollingConfig;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly signal: AbortSignal;
	readonly onError: (message: string | undefined) => void;
}): Promise<HeldLock | undefined> {
	const { client, config, clock, logger, signal, onError } = options;

	while (!signal.aborted) {
		try {
			const held = await acquireLock({
				client,
				prefix: config.lock,
				holders: config.limit,
				name: `disco-env restart at ${config.lock}`,
				monitorRetries: 3,
				signal,
				tell: (text) => logger.info(text, { lock: config.lock }),
			});
			if (held !== undefined) return held;
		} catch (error) {
			if (signal.aborted) break;
			const message = `restart-lock ${config.lock}: ${errorMessage(error)}`;
			const mayBeOutage = error instanceof DiscoError && error.retryable;
			onError(mayBeOutage ? undefined : message);
			logger.warn(`${message}; retrying`);
			await pause(retryMs, clock, signal);
		}
	}

	return undefined;
}

/** The record of failed restarts in the KV store (rollouts.ts). Its methods fail if the agent does. */
export function openRolloutRecord(client: Client, { lock, abortAfter }: Pick<RollingConfig, "lock" | "abortAfter">) {
	const key = `${lock}/.waves`;

	async function read(): Promise<{ readonly rollouts: readonly Rollout[]; readonly cas: number }> {
		const pair = (await client.kv.get(key, { consistency: "consistent" })).value;
		return { rollouts: parseRollouts(pair?.Value), cas: pair?.ModifyIndex ?? 0 };
	}

	async function update(change: (rollouts: readonly Rollout[]) => readonly Rollout[]): Promise<readonly Rollout[]> {
		for (let attempt = 0; attempt < casAttemptsMax; attempt++) {
			const { rollouts, cas } = await read();
			const next = change(rollouts);
			if (await client.kv.put(key, JSON.stringify(next), { cas })) return next;
		}
		throw new DiscoError("WAVE_NOT_WRITTEN", `failed to write ${key}, because other programs keep changing it`);
	}

	return {
		judge: async (version: string): Promise<Standing> => judgeVersion((await read()).rollouts, version, abortAfter),
		/** Returns how many restarts have failed with this version. `served` is the version that worked before. */
		recordFailure: async (version: string, served?: string): Promise<number> =>
			countFailures(await update((rollouts) => withFailure(rollouts, { version, served, abortAfter })), version),
		recordSuccess: async (version: string): Promise<void> => {
			await update((rollouts) => withSuccess(rollouts, version));
		},
	};
}
