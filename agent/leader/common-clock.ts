import { formatDuration } from "../../lib/duration.ts";
import type { Clock, Timer } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";

/** Clocks that differ by no more than this are considered to agree. */
const toleranceMs = 10_000;
/** The delay between clock comparisons. */
const compareIntervalMs = 60_000;
/** The delay between attempts after startup, until a server replies. */
const retryMs = 1_000;
/**
 * If no other server has replied within this time, `isCompared` returns true anyway, so that a server that has lost its
 * peers still deletes expired tokens.
 */
const waitMsMax = 30_000;
/** How long the last known time of an unresponsive server is still used. */
const sampleTtlMs = 3_600_000;
/** A wrong clock is logged again after this time. */
const warningIntervalMs = 3_600_000;

/** A clock that follows the majority of a datacenter's servers. */
export interface CommonClock extends Clock {
	/**
	 * Returns whether this server has compared its clock with the other servers' clocks. Until it has, nothing should be
	 * deleted because of its age.
	 */
	isCompared(): boolean;
	/** Starts comparing the clocks periodically. */
	begin(): void;
	close(): void;
}

/**
 * Returns a clock that shows this server's time, unless more than half of the servers agree that it is wrong, in which
 * case it shows their time. Without this, a single server with a wrong clock would delete tokens too early, or sign
 * certificates that the others do not accept yet. In a cluster of two servers there is no majority, so each uses its
 * own time.
 *
 * Times are compared as offsets: a server's wall-clock time minus this server's monotonic time. An offset stays
 * constant as time passes, so it remains usable between comparisons. If this server's clock jumps or its machine was
 * suspended, it fetches the other servers' times again immediately, and uses its own time until they reply.
 */
export function createCommonClock(parts: {
	readonly clock: Clock;
	/** Returns the addresses of the other servers that are alive. */
	readonly others: () => readonly string[];
	/** Returns a server's wall-clock time. Fails if the server does not reply or is too old to report it. */
	readonly fetchTime: (address: string) => Promise<number>;
	/** Whether no other server is part of the cluster. */
	readonly isAlone: () => boolean;
	readonly logger: Logger;
}): CommonClock {
	const { clock, others, fetchTime, isAlone, logger } = parts;
	/** When this server began waiting for the first reply: at startup, or when its clock last jumped. */
	let waitingSinceMs = clock.monotonicMs();
	/**
	 * The latest sample from each of the other servers, by address. It is used for `sampleTtlMs`, even if the server is
	 * gone.
	 */
	let samples = new Map<string, ClockSample>();
	let range = anyTime;
	/** This server's offset at the last comparison. Undefined before the first comparison and after a clock jump. */
	let comparedOffsetMs: number | undefined;
	let isFetching = false;
	let warnedAtMs: number | undefined;
	let timer: Timer | undefined;
	let isClosed = false;

	/** Returns this server's offset, which changes only if its wall clock jumps. */
	const ownOffset = () => clock.nowMs() - clock.monotonicMs();

	/**
	 * Returns how far this server's clock is ahead of the time that most servers agree on: negative if it is behind, and
	 * 0 if it is right. If the clock has jumped since the last comparison, this also discards the samples.
	 */
	function measureSkewMs(): number {
		if (comparedOffsetMs === undefined) return 0;

		const ownOffsetMs = ownOffset();
		if (Math.abs(ownOffsetMs - comparedOffsetMs) > toleranceMs) {
			discardSamples();
			return 0;
		}

		if (ownOffsetMs > range.latestMs + toleranceMs) return ownOffsetMs - range.latestMs;
		return ownOffsetMs < range.earliestMs - toleranceMs ? ownOffsetMs - range.earliestMs : 0;
	}

	/** Discards the other servers' times, which are meaningless after a clock jump, and fetches them again. */
	function discardSamples(): void {
		comparedOffsetMs = undefined;
		waitingSinceMs = clock.monotonicMs();
		samples = new Map();
		range = anyTime;
		timer?.cancel();
		if (!isFetching) timer = clock.after(0, () => void compare());
	}

	async function fetchSample(address: string): Promise<void> {
		const sentAtMs = clock.monotonicMs();
		const timeMs = await fetchTime(address).catch(() => undefined);
		const atMs = clock.monotonicMs();
		// Assume that the server read its clock halfway through the round trip.
		if (timeMs !== undefined) samples.set(address, { atMs, offsetMs: timeMs - (sentAtMs + atMs) / 2 });
	}

	async function compare(): Promise<void> {
		isFetching = true;
		const ownOffsetMs = ownOffset();
		await Promise.all(others().map(fetchSample));
		isFetching = false;
		if (isClosed) return;

		const sinceMs = clock.monotonicMs() - sampleTtlMs;
		for (const [address, { atMs }] of samples) if (atMs < sinceMs) samples.delete(address);
		if (samples.size > 0) {
			range = agreedRange([...samples.values()].map(({ offsetMs }) => offsetMs));
			comparedOffsetMs = ownOffsetMs;
			logSkew();
		}

		// Retry quickly until the first reply arrives, but only for a limited time, because servers that run older versions
		// never reply.
		const isAwaitingFirstReply = samples.size === 0 && clock.monotonicMs() - waitingSinceMs < waitMsMax;
		timer = clock.after(isAwaitingFirstReply ? retryMs : compareIntervalMs, () => void compare());
	}

	function logSkew(): void {
		const differenceMs = measureSkewMs();
		const nowMs = clock.monotonicMs();
		if (differenceMs === 0) {
			if (warnedAtMs !== undefined) logger.info("this server's clock agrees with the other servers' clocks again");
			warnedAtMs = undefined;
			return;
		}

		if (warnedAtMs !== undefined && nowMs - warnedAtMs < warningIntervalMs) return;
		warnedAtMs = nowMs;

		const difference = formatDuration(Math.round(Math.abs(differenceMs) / 1_000) * 1_000);
		logger.warn(
			`the clock of this machine is ${difference} ${differenceMs > 0 ? "ahead of" : "behind"} most servers' clocks; synchronize it with a time server. Until then, tokens and new certificates use the other servers' time`,
		);
	}

	return {
		nowMs: () => Math.round(clock.nowMs() - measureSkewMs()),
		monotonicMs: () => clock.monotonicMs(),
		after: (delayMs, callback) => clock.after(delayMs, callback),
		isCompared() {
			// Called for its side effect: it detects a clock jump.
			measureSkewMs();
			return comparedOffsetMs !== undefined || isAlone() || clock.monotonicMs() - waitingSinceMs >= waitMsMax;
		},
		begin: () => void compare(),
		close() {
			isClosed = true;
			timer?.cancel();
		},
	};
}

interface ClockSample {
	readonly atMs: number;
	/** The server's time relative to this server's monotonic clock. */
	readonly offsetMs: number;
}

interface TimeRange {
	readonly earliestMs: number;
	readonly latestMs: number;
}

const anyTime: TimeRange = { earliestMs: Number.NEGATIVE_INFINITY, latestMs: Number.POSITIVE_INFINITY };

/**
 * Returns the range of acceptable times, given the other servers' times. A time before the range is earlier than the
 * clocks of a majority of all servers, and a time after it is later than those of a majority. This server counts toward
 * the total, so with only one other server the range is unbounded.
 */
export function agreedRange(others: readonly number[]): TimeRange {
	const sorted = others.toSorted((a, b) => a - b);
	const majority = Math.floor((others.length + 1) / 2) + 1;
	return {
		earliestMs: sorted[others.length - majority] ?? Number.NEGATIVE_INFINITY,
		latestMs: sorted[majority - 1] ?? Number.POSITIVE_INFINITY,
	};
}
