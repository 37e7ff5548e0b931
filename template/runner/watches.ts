import { type Client, watch } from "../../client/index.ts";
import { type Clock, pause, type Random, type Timer } from "../../lib/env/index.ts";
import { DiscoError, type ErrorCode } from "../../lib/errors.ts";
import type { Dependency, Fetched, FetchOptions, KeySecrets } from "../dependencies/index.ts";
import { createStartOrder, type StartOrder } from "./start-order.ts";

/**
 * The minimum time between a watch's response and its next read, which limits the rate of reads. It does not apply
 * after the first response (test/conformance/template/RUNNER.md, "Queries").
 */
const responseGapMs = 100;

/**
 * A blocking read normally finishes within its wait time, plus the 1/16 that the agent may add as jitter, plus the
 * client's margin of 15 s. A read counts as hung if it exceeds the wait time and the jitter by this much.
 */
const hangMarginMs = 30_000;

/** How often to check for hung watches. */
const hangCheckIntervalMs = 10_000;

/**
 * The abort reason for all reads. Without a shared reason, Node would create an error with a stack trace for each of a
 * thousand watches.
 */
const abortReason = new DiscoError("WATCH_ENDED", "the watch has ended");

/**
 * Errors that a retry cannot resolve: a value that does not exist although `errOnFailedLookup` requires it, and a
 * request for data that the source does not have (etcd has only keys).
 */
const permanentErrors: ReadonlySet<string> = new Set<ErrorCode>(["LOOKUP_FAILED", "SOURCE_KEYS_ONLY"]);

/**
 * An error that persists until the server's configuration is changed. A long-running process keeps retrying until that
 * happens, but `-once` gives up immediately.
 */
const misconfigurationError = "ETCD_GATEWAY_OFF";

export interface WatchSettings {
	readonly clock: Clock;
	readonly random: Random;
	/** Reads a dependency once. The session binds it to the client. */
	readonly fetch: (dependency: Dependency, options: FetchOptions) => Promise<Fetched>;
	/** Whether `fetch` combines concurrent key reads into one request. */
	readonly joinsKeys: boolean;
	readonly waitMs: number;
	/**
	 * The maximum age of a response from a server other than the leader (a stale read). If 0, all reads go to the leader.
	 */
	readonly maxStaleMs: number;
	/** The retry policy. If undefined, failed reads are not retried. An `attempts` of 0 means no limit. */
	readonly retry?: { readonly attempts: number; readonly backoffMs: number; readonly maxBackoffMs: number } | undefined;
	/** Ends the pauses of the watches that read from the agent when it is back. */
	readonly agentReturn?: Client["agentReturn"];
	/** The retry policy for Nomad. */
	readonly nomadRetry?: WatchSettings["retry"];
	/** Whether to give up on dependencies with `noRetry` after their first failure. */
	readonly honourNoRetry: boolean;
	/** Whether to stop after the first value (`-once`). */
	readonly firstValueOnly: boolean;
	/**
	 * If false, a read that is denied because of the token's permissions is not retried. By default, it is retried like
	 * any other failed read.
	 */
	readonly waitsForPermissions?: boolean;
	/** Whether it is an error if a value still does not exist after one blocking read has waited for it. */
	readonly errOnFailedLookup: boolean;
	/** Called when the agent reports that the value does not exist (yet). */
	readonly onAbsent: (dependency: Dependency) => void;
	/** Called with each value. `index` comes from the response and identifies the state that the value belongs to. */
	readonly onValue: (dependency: Dependency, value: unknown, index: number, secrets?: KeySecrets) => void;
	readonly onRetry: (dependency: Dependency, error: DiscoError, attempt: number, retryInMs: number) => void;
	/** Called after each successful read. */
	readonly onResponse: (dependency: Dependency) => void;
	/** Called when a read has taken too long and the watch was restarted. */
	readonly onHang: (dependency: Dependency) => void;
	/** Called when a dependency has failed and will not be read again. */
	readonly onFailed: (dependency: Dependency, error: DiscoError) => void;
}

/** Watches dependencies. Each dependency is watched only once, even if several templates use it. */
export interface Watches {
	/** Starts watching a dependency, unless it is already being watched. */
	ensure(dependency: Dependency): void;
	/** Stops watching all dependencies whose ID is not in `used`, and returns their IDs. */
	release(used: ReadonlySet<string>): readonly string[];
	/** Returns the number of watched dependencies. */
	size(): number;
	has(id: string): boolean;
	/** Returns whether so many watches have started that some of their reads are still queued. */
	isBusy(): boolean;
	/** Stops all watches, and resolves when no read is in progress. */
	close(): Promise<void>;
}

export function createWatches(settings: WatchSettings): Watches {
	const running = new Map<string, RunningWatch>();
	const longestReadMs = settings.waitMs + settings.waitMs / 16 + hangMarginMs;
	const startOrder = createStartOrder(settings.clock);
	let closed = false;
	let hangCheckTimer: Timer | undefined;

	function startWatch(dependency: Dependency): void {
		const abort = new AbortController();
		const heartbeat: Heartbeat = {
			deadlineMs: Number.POSITIVE_INFINITY,
			hasEnded: false,
			extendDeadline(pauseMs = 0) {
				heartbeat.deadlineMs = settings.clock.monotonicMs() + pauseMs + longestReadMs;
			},
		};

		// Start the loop in a later microtask, so that no callback is called synchronously from `ensure`, in the middle of
		// a runner's pass.
		const ended = Promise.resolve().then(() => runWatch(dependency, settings, startOrder, abort.signal, heartbeat));
		running.set(dependency.id, { dependency, abort, ended, heartbeat });
	}

	function restartHungWatches(): void {
		hangCheckTimer = settings.clock.after(hangCheckIntervalMs, restartHungWatches);
		const nowMs = settings.clock.monotonicMs();
		for (const { dependency, abort, heartbeat } of [...running.values()]) {
			if (heartbeat.hasEnded || nowMs < heartbeat.deadlineMs) continue;
			abort.abort(abortReason);
			startWatch(dependency);
			settings.onHang(dependency);
		}
	}

	return {
		ensure(dependency) {
			if (closed || running.has(dependency.id)) return;
			startWatch(dependency);
			hangCheckTimer ??= settings.clock.after(hangCheckIntervalMs, restartHungWatches);
		},
		has: (id) => running.has(id),
		release(used) {
			const dropped = [...running.keys()].filter((id) => !used.has(id));
			for (const id of dropped) {
				running.get(id)?.abort.abort(abortReason);
				running.delete(id);
			}
			return dropped;
		},
		size: () => running.size,
		isBusy: startOrder.isBusy,
		async close() {
			closed = true;
			hangCheckTimer?.cancel();

			const all = [...running.values()];
			running.clear();
			for (const { abort, heartbeat } of all) if (!heartbeat.hasEnded) abort.abort(abortReason);
			startOrder.close();
			await Promise.all(all.map(({ ended }) => ended));
		},
	};
}

interface RunningWatch {
	readonly dependency: Dependency;
	readonly abort: AbortController;
	readonly ended: Promise<void>;
	readonly heartbeat: Heartbeat;
}

/**
 * Distinguishes a watch that is waiting from one that is hung. A healthy watch extends its deadline before each read.
 */
interface Heartbeat {
	/** The monotonic time after which the watch counts as hung. */
	deadlineMs: number;
	hasEnded: boolean;
	/** Moves the deadline so that it allows for one more read, which starts now or after `pauseMs`. */
	extendDeadline(pauseMs?: number): void;
}

/** Runs the read loop of one dependency until it is aborted or fails permanently. */
async function runWatch(
	dependency: Dependency,
	settings: WatchSettings,
	startOrder: StartOrder,
	signal: AbortSignal,
	heartbeat: Heartbeat,
): Promise<void> {
	const { clock } = settings;
	const retry = dependency.server === "nomad" ? settings.nomadRetry : settings.retry;
	const noRetry = settings.honourNoRetry && dependency.noRetry === true;
	let retries = 0;
	let isFirstValue = true;

	try {
		const readNow = async (query: Query) => {
			heartbeat.extendDeadline();
			const response = await read(dependency, settings, query, heartbeat);
			if (!signal.aborted) settings.onResponse(dependency);
			return response;
		};

		// Reads without an index return immediately, and are queued so that they do not all start at the same time.
		const isJoined = settings.joinsKeys && dependency.key !== undefined;
		const readInOrder = (query: Query) =>
			query.index > 0 ? readNow(query) : startOrder.runInitialRead(() => readNow(query), isJoined);

		const responses = watch(readInOrder, {
			clock,
			random: settings.random,
			signal,
			waitMs: settings.waitMs,
			backoff: { firstMs: retry?.backoffMs ?? 0, maxMs: retry?.maxBackoffMs ?? 0 },
			agentReturn: dependency.server === undefined ? settings.agentReturn : undefined,
			hasAttemptLimit: (retry?.attempts ?? 0) > 0,
			onError: ({ error, attempt, retryInMs }) => {
				if (noRetry || !isRetryable(error, settings) || !allowsAttempt(retry, attempt)) return "stop";

				retries = attempt;
				heartbeat.extendDeadline(retryInMs);
				settings.onRetry(dependency, error, attempt, retryInMs);
				return "retry";
			},
		});

		for await (const response of responses) {
			retries = 0;
			const receivedAtMs = clock.monotonicMs();
			if (response.value === undefined) {
				settings.onAbsent(dependency);
				continue;
			}

			if (signal.aborted) return;
			settings.onValue(dependency, response.value, response.index, (response as Fetched).secrets);
			if (settings.firstValueOnly) return;

			const remainingGapMs = receivedAtMs + responseGapMs - clock.monotonicMs();
			if (isFirstValue) await startOrder.waitToStartBlocking();
			else if (remainingGapMs > 0) await pause(remainingGapMs, clock, signal);
			isFirstValue = false;
		}
	} catch (thrown) {
		if (signal.aborted) return;
		settings.onFailed(dependency, createWatchError(dependency, thrown, retries));
	} finally {
		heartbeat.hasEnded = true;
	}
}

/** Returns whether a read that failed with this error is worth retrying. */
function isRetryable({ code }: DiscoError, settings: WatchSettings): boolean {
	if (permanentErrors.has(code)) return false;
	if (settings.firstValueOnly && code === misconfigurationError) return false;
	if (settings.waitsForPermissions === false && code === "READ_DENIED") return false;
	return true;
}

/** Returns whether the retry policy allows the retry with this number. */
function allowsAttempt(retry: WatchSettings["retry"], attempt: number): boolean {
	if (retry === undefined) return false;
	const isExhausted = retry.attempts > 0 && attempt > retry.attempts;
	return !isExhausted;
}

/** Returns the error that is reported when a watch gives up. */
function createWatchError(dependency: Dependency, thrown: unknown, retries: number): DiscoError {
	const error = thrown instanceof DiscoError ? thrown : new DiscoError("WATCH_FAILED", String(thrown));
	const retriesNote = retries > 0 ? ` (exceeded maximum retries: ${retries})` : "";
	return new DiscoError(error.code, `${dependency.id}: ${error.message}${retriesNote}`);
}

interface Query {
	readonly index: number;
	readonly waitMs: number;
	readonly signal: AbortSignal;
}

/**
 * Reads a dependency once. If stale reads are allowed and the server that responded is too far behind the leader, reads
 * it again from the leader.
 */
async function read(dependency: Dependency, settings: WatchSettings, query: Query, heartbeat: Heartbeat) {
	const stale = settings.maxStaleMs > 0;
	const { index, waitMs, signal } = query;

	let fetched = await settings.fetch(dependency, { index, waitMs, signal, consistency: stale ? "stale" : "default" });
	if (stale && fetched.lastContactMs > settings.maxStaleMs) {
		heartbeat.extendDeadline();
		fetched = await settings.fetch(dependency, { index, waitMs, signal, consistency: "default" });
	}

	if (fetched.value === undefined && settings.errOnFailedLookup && query.index > 0) {
		throw new DiscoError("LOOKUP_FAILED", "does not exist");
	}
	return { knownLeader: true, ...fetched };
}
