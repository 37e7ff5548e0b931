import { acquireLock, type Client, type HeldLock } from "../client/index.ts";
import { type Clock, pause } from "../lib/env/index.ts";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import type { Logger } from "../lib/log/index.ts";
import type { ReadyProbe } from "./ready.ts";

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

/** The permission to restart, which lasts as long as this process holds the lock. */
export interface Turn {
	/** Returns whether too many restarts have failed with this `version` of the sources' data. */
	isAborted(version: string): Promise<boolean>;
	/** Records that a restart with `version` failed, and returns how many have failed so far. */
	recordFailure(version: string): Promise<number>;
	/** Releases the lock, so that the next process can restart. Never fails. */
	end(): Promise<void>;
}

const retryMs = 2_000;
/** Maximum number of versions whose failures are remembered. */
const rolloutsMax = 16;
/** Maximum number of check-and-set attempts to record a failure while other processes are writing too. */
const casAttemptsMax = 20;

/** The rollout of one version of the variables, with its number of failed restarts. */
interface Rollout {
	readonly id: string;
	readonly failed: number;
}

/** Waits for the restart lock, retrying after errors. Returns undefined if `signal` is aborted first. */
export async function acquireRestartLock(options: {
	readonly client: Client;
	readonly config: RollingConfig;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly signal: AbortSignal;
}): Promise<Turn | undefined> {
	const { client, config, clock, logger, signal } = options;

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
			if (held !== undefined) return createTurn(held, client, config.lock, config.abortAfter);
		} catch (error) {
			if (signal.aborted) break;
			logger.warn(`restart-lock ${config.lock}: ${errorMessage(error)}; retrying`);
			await pause(retryMs, clock, signal);
		}
	}

	return undefined;
}

function createTurn(held: HeldLock, client: Client, lock: string, abortAfter: number): Turn {
	const key = `${lock}/.waves`;
	const readRollouts = async (): Promise<{ readonly rollouts: readonly Rollout[]; readonly cas: number }> => {
		const pair = (await client.kv.get(key, { consistency: "consistent" })).value;
		return { rollouts: parseRollouts(pair?.Value ?? null), cas: pair?.ModifyIndex ?? 0 };
	};

	return {
		async isAborted(version) {
			const id = await rolloutId(version);
			const rollout = (await readRollouts()).rollouts.find((each) => each.id === id);
			return rollout !== undefined && rollout.failed >= abortAfter;
		},
		async recordFailure(version) {
			const id = await rolloutId(version);
			for (let attempt = 0; attempt < casAttemptsMax; attempt++) {
				const { rollouts, cas } = await readRollouts();
				const failed = (rollouts.find((each) => each.id === id)?.failed ?? 0) + 1;
				const next = [...rollouts.filter((each) => each.id !== id), { id, failed }].slice(-rolloutsMax);
				if (await client.kv.put(key, JSON.stringify(next), { cas })) return failed;
			}
			throw new DiscoError("WAVE_NOT_WRITTEN", `failed to write ${key}, because other programs keep changing it`);
		},
		end: () => held.release().catch(() => undefined),
	};
}

/** Returns a short ID for a version. It is the same for all processes that received the same responses. */
async function rolloutId(version: string): Promise<string> {
	const { createHash } = await import("node:crypto");
	return createHash("sha256").update(version).digest("hex").slice(0, 32);
}

/** Decodes the stored list. An invalid value counts as empty, so that a corrupt key does not prevent restarts. */
function parseRollouts(base64: string | null): readonly Rollout[] {
	try {
		const rollouts = JSON.parse(Buffer.from(base64 ?? "", "base64").toString("utf8")) as unknown;
		if (!Array.isArray(rollouts)) return [];
		return rollouts.filter(
			(rollout): rollout is Rollout => typeof rollout?.id === "string" && typeof rollout?.failed === "number",
		);
	} catch {
		return [];
	}
}
