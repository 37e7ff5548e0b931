import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock, Random, Timer } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { CatalogWriter, PresentUnit } from "./catalog-writer.ts";
import { nodeUnit } from "./desired-unit.ts";

/**
 * Writes each unit (a service with its checks) to the catalog when it changes, and retries failed writes. Tracks what
 * the catalog currently holds.
 */
export interface UnitWrites {
	/**
	 * Writes a changed unit. If `checkIds` is given, only those checks are compared, so that updating one check stays
	 * cheap on a node with ten thousand checks. Resolves when the catalog has accepted or rejected the change; a rejected
	 * change is retried at the next comparison. Keeps retrying while no leader is known.
	 */
	push(unit: string, checkIds?: Iterable<string>): Promise<void>;

	/**
	 * Starts a full comparison. Call this before reading the catalog, then call the returned function with the units that
	 * were read (`found`) and the `names` of all units that should exist. That function pushes each unit that differs
	 * from its desired state.
	 *
	 * If a unit was written during the read, what was read for it may be outdated and is ignored. The function resolves
	 * to false if such a unit has never been compared before, so the caller should compare again.
	 */
	beginComparison(): (found: ReadonlyMap<string, PresentUnit>, names: Iterable<string>) => Promise<boolean>;

	close(): void;
}

interface UnitState {
	/** What the catalog holds for this unit, as far as this agent knows. */
	present: PresentUnit;
	/**
	 * Whether `present` was ever read from the catalog. If not, the catalog may hold additional entries from before the
	 * agent started.
	 */
	wasReadFromCatalog: boolean;
	/** The IDs of the checks that the next write must compare, or "all" for the whole unit. */
	pending: Set<string> | "all";
	/** `version` counts the changes. `settledVersion` is the last change that the catalog has accepted or rejected. */
	version: number;
	settledVersion: number;
	running: boolean;
	failures: number;
	retry: Timer | undefined;
	readonly waiters: { readonly version: number; readonly resolve: () => void }[];
}

/**
 * The initial and maximum delay before a failed write or comparison is retried. The delay doubles each time, with
 * jitter.
 */
const retryMsFirst = 100;
const retryMsMax = 15_000;

/** Returns the delay before the next retry. With `isUrgent`, the delay stays short. */
export function retryPauseMs(failures: number, random: Random, isUrgent: boolean): number {
	const maxMs = isUrgent ? 2 * retryMsFirst : retryMsMax;
	return backoffMs({ firstMs: retryMsFirst, maxMs }, failures) * (0.5 + random.next());
}

export interface UnitWritesOptions {
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** Returns whether changes to a unit must not be written yet. The whole unit has to be pushed again afterwards. */
	readonly isHeld?: (unit: string) => boolean;
}

export function createUnitWrites(
	writer: CatalogWriter,
	{ clock, random, logger, isHeld }: UnitWritesOptions,
	isUrgent: () => boolean,
): UnitWrites {
	const states = new Map<string, UnitState>();
	let closed = false;
	/**
	 * Whether a write has failed since the last success. Without a leader, thousands of writes fail, so only the first
	 * failure is logged.
	 */
	let isFailing = false;
	let retriedAllAtMs = Number.NEGATIVE_INFINITY;

	function getOrCreateState(unit: string): UnitState {
		const state = states.get(unit) ?? newState();
		states.set(unit, state);
		return state;
	}

	function push(unit: string, checkIds?: Iterable<string>): Promise<void> {
		if (closed || isHeld?.(unit) === true) return Promise.resolve();

		const state = getOrCreateState(unit);
		addPending(state, checkIds);
		const version = ++state.version;

		const done = new Promise<void>((resolve) => state.waiters.push({ version, resolve }));
		void writePending(unit, state);
		return done;
	}

	/** Writes the unit until no change is pending, or until a write fails and a retry is scheduled. */
	async function writePending(unit: string, state: UnitState): Promise<void> {
		if (state.running) return;
		state.running = true;
		state.retry?.cancel();
		state.retry = undefined;

		while (!closed && state.settledVersion < state.version) {
			const version = state.version;
			const checkIds = state.pending === "all" ? undefined : state.pending;
			state.pending = new Set();

			try {
				await writer.write(unit, state.present, checkIds);
				state.failures = 0;
				if (isFailing) retryAll();
				settle(state, version);
			} catch (error) {
				if (closed) break;
				if (!isRetryable(error)) {
					logger.warn("the catalog rejected a registration from this agent; retrying at the next sync", {
						unit: unit === nodeUnit ? "node" : unit,
						error: errorMessage(error),
					});
					settle(state, version);
					continue;
				}

				addPending(state, checkIds);
				state.failures++;
				if (!isFailing && state.failures === 1)
					logger.info("failed to update the catalog; trying again", { unit, error: errorMessage(error) });
				isFailing = true;
				state.retry = clock.after(
					retryPauseMs(state.failures, random, isUrgent()),
					() => void writePending(unit, state),
				);
				break;
			}
		}

		state.running = false;
		if (unit !== nodeUnit) forgetIfRemoved(unit, state);
	}

	/** Retries all failed writes immediately, because the catalog is accepting writes again. */
	function retryAll(): void {
		isFailing = false;
		// Do this at most once per `retryMsMax`. Servers that rate-limit writes accept some and reject others, and retrying
		// everything after each success would defeat the backoff.
		if (clock.monotonicMs() - retriedAllAtMs < retryMsMax) return;
		retriedAllAtMs = clock.monotonicMs();
		for (const [unit, state] of states) if (state.retry !== undefined) void writePending(unit, state);
	}

	/** Frees the memory of a unit that was removed from the catalog. */
	function forgetIfRemoved(unit: string, state: UnitState): void {
		const { present, running, settledVersion, version } = state;
		const isEmpty = present.service === undefined && present.checks.size === 0;
		const isIdle = !running && settledVersion >= version;
		if (isEmpty && isIdle && !writer.needsWrite(unit, present)) states.delete(unit);
	}

	return {
		push,

		beginComparison() {
			const versionsBefore = new Map([...states].map(([unit, state]) => [unit, state.version]));
			return async (found, names) => {
				for (const unit of new Set([...found.keys(), ...states.keys(), ...names])) {
					const state = getOrCreateState(unit);
					// If the unit was written while the catalog was being read, `present` is newer than what was read, so keep
					// it.
					if (state.running || state.version !== (versionsBefore.get(unit) ?? 0)) continue;
					state.present = found.get(unit) ?? { checks: new Map() };
					state.wasReadFromCatalog = true;
				}

				const isComplete = [...found.keys()].every((unit) => getOrCreateState(unit).wasReadFromCatalog);
				const differing = [...states].filter(([unit, { present }]) => writer.needsWrite(unit, present));
				for (const [unit, state] of states) forgetIfRemoved(unit, state);

				await Promise.all(differing.map(([unit]) => push(unit)));
				return isComplete;
			};
		},

		close() {
			closed = true;
			for (const state of states.values()) {
				state.retry?.cancel();
				settle(state, Number.POSITIVE_INFINITY);
			}
		},
	};
}

function newState(): UnitState {
	return {
		present: { checks: new Map() },
		wasReadFromCatalog: false,
		pending: new Set(),
		version: 0,
		settledVersion: 0,
		running: false,
		failures: 0,
		retry: undefined,
		waiters: [],
	};
}

/** Marks the changes up to `version` as settled, and resolves the `push` calls that are waiting for them. */
function settle(state: UnitState, version: number): void {
	state.settledVersion = Math.max(state.settledVersion, version);
	for (let first = state.waiters[0]; first !== undefined && first.version <= version; first = state.waiters[0]) {
		state.waiters.shift();
		first.resolve();
	}
}

/** Adds the given checks (or the whole unit, if undefined) to what the next write compares. */
function addPending(state: UnitState, checkIds: Iterable<string> | undefined): void {
	if (checkIds === undefined) state.pending = "all";
	else if (state.pending !== "all") for (const id of checkIds) state.pending.add(id);
}

export function isRetryable(error: unknown): boolean {
	return error instanceof DiscoError ? error.retryable || error.code === "NO_LEADER" : false;
}
