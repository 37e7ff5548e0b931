import { type Clock, pause, type Random, type Timer } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Peer } from "../raft/index.ts";
import type { EtcdClient } from "./client/index.ts";
import { encodeRecord, type LogKeys } from "./layout.ts";

/** The leader trusts its lease for only this fraction of the time that etcd granted, because clocks drift. */
const trustedFraction = 0.99;
/**
 * The leader also stops trusting its lease this much earlier, so that responses that it prepared as the leader are sent
 * before the lease really expires.
 */
const marginMs = 250;
/** How long to wait before retrying a failed renewal or election. */
const retryMs = 200;
/** Limits how long a server that is shutting down waits for its election attempt to finish. */
const closeMsMax = 1_000;
/**
 * After a leader has resigned in favour of a successor, the other servers wait this long before they try to become
 * leader.
 */
export const successorHeadStartMs = 2_000;

/** One period of this server's leadership. */
export interface Term {
	readonly lease: number;
	/** The creation revision of the `leader` key. Every write is conditional on it. */
	readonly revision: number;
}

interface ElectionOptions {
	readonly self: Peer;
	readonly client: EtcdClient;
	readonly keys: LogKeys;
	readonly leaseMs: number;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/**
	 * Resolves when this server can take part in the election: once the outcome of every batch that it sent as an earlier
	 * leader is known.
	 */
	readonly ready: () => Promise<void>;
	readonly onWon: (term: Term) => void;
	readonly onLost: () => void;
}

/**
 * Runs this server's part of the leader election. The leader is the server that created the `leader` key in etcd. The
 * key is attached to a lease, which the leader keeps renewing; if the leader fails, the lease expires, etcd deletes the
 * key, and the other servers race to create it again.
 */
export class Election {
	readonly #options: ElectionOptions;
	#term: Term | undefined;
	/** When the lease expires by this server's clock, measured from when the last successful renewal was sent. */
	#validUntilMs = 0;
	#renewal: Timer | undefined;
	#expiry: Timer | undefined;
	/** The previous term, if it ended because this server could not renew its lease in time. */
	#previous: Term | undefined;
	/** The election attempt in progress. */
	#currentAttempt: Promise<void> | undefined;
	#isClosed = false;
	/** The last error that was logged as a warning. */
	#lastLoggedError = "";
	/** No election attempt starts before this time. */
	#waitUntilMs = Number.NEGATIVE_INFINITY;

	constructor(options: ElectionOptions) {
		this.#options = options;
	}

	/** This server's current term, or undefined if it is not the leader or its lease has expired. */
	get term(): Term | undefined {
		return this.#options.clock.monotonicMs() < this.#validUntilMs ? this.#term : undefined;
	}

	/** Delays the next attempt by this long, so that another server can take over. */
	delayNextAttempt(ms: number): void {
		this.#waitUntilMs = this.#options.clock.monotonicMs() + ms;
	}

	/** Tries to become the leader. Must be called when the `leader` key does not exist. Never throws. */
	campaign(): Promise<void> {
		return this.#attemptIfAllowed(() => this.#tryToWin());
	}

	/**
	 * Resumes this server's previous term if the `leader` key still has this creation revision. This speeds up recovery
	 * from an etcd outage: etcd then resets existing leases to their full TTL, so there would be no leader until this
	 * server's old lease expired. Never throws.
	 */
	async resume(revision: number): Promise<void> {
		const previous = this.#previous;
		if (previous?.revision !== revision) return;

		await this.#attemptIfAllowed(async () => {
			const sentMs = this.#options.clock.monotonicMs();
			const seconds = await this.#options.client.renewLease(previous.lease);
			if (seconds > 0 && !this.#isClosed) this.#beginTerm({ ...previous }, sentMs, seconds);
		});
	}

	/**
	 * Runs an election attempt, unless one is running, attempts are delayed, or this server is the leader or has closed.
	 */
	async #attemptIfAllowed(action: () => Promise<void>): Promise<void> {
		const isDelayed = this.#options.clock.monotonicMs() < this.#waitUntilMs;
		if (this.#currentAttempt !== undefined || this.#isClosed || this.#term !== undefined || isDelayed) return;

		this.#currentAttempt = this.#runAttempt(action);
		await this.#currentAttempt;
		this.#currentAttempt = undefined;
	}

	/** Waits until this server is ready, runs the attempt, and logs any failure. Never throws. */
	async #runAttempt(action: () => Promise<void>): Promise<void> {
		const { ready, logger } = this.#options;
		try {
			await ready();
			await action();
		} catch (error) {
			if (this.#isClosed) return;

			const message = errorMessage(error);
			// Warn only once per error, because attempts repeat every second, for example while etcd is out of space.
			const level = message === this.#lastLoggedError ? "debug" : "warn";
			logger[level]("failed to take part in the election; trying again", { error: message });
			this.#lastLoggedError = message;
		}
	}

	#endTerm(): void {
		if (this.#term === undefined) return;

		this.#term = undefined;
		this.#validUntilMs = 0;
		this.#renewal?.cancel();
		this.#expiry?.cancel();
		this.#options.onLost();
	}

	/**
	 * Records in the `leader` key which server should become the next leader, so that the other servers delay their
	 * attempts. Fails with the etcd client's errors.
	 */
	async setSuccessor(successor: string): Promise<void> {
		const { self, client, keys } = this.#options;
		const term = this.#term;
		if (term === undefined) return;

		const value = encodeRecord({ id: self.id, address: self.address, successor });
		await client.transact({
			compare: [{ key: keys.leader, createRevision: term.revision }],
			success: [{ type: "put", key: keys.leader, value, lease: term.lease }],
		});
	}

	/** Ends this server's term and deletes the `leader` key, so that another server can take over immediately. */
	async resign(): Promise<void> {
		const lease = (this.#term ?? this.#previous)?.lease;
		this.#previous = undefined;
		this.#endTerm();
		if (lease !== undefined) await this.#options.client.revokeLease(lease);
	}

	/**
	 * Gives up the lease. First waits for any attempt in progress, which could otherwise create the `leader` key for a
	 * server that has stopped.
	 */
	async close(): Promise<void> {
		this.#isClosed = true;
		if (this.#currentAttempt !== undefined)
			await Promise.race([this.#currentAttempt, pause(closeMsMax, this.#options.clock)]);
		await this.resign();
	}

	/** Obtains a lease and tries to create the `leader` key with it. Revokes the lease again if that does not succeed. */
	async #tryToWin(): Promise<void> {
		const { client, clock, random, leaseMs, logger } = this.#options;
		const lease = randomLeaseId(random);
		const sentMs = clock.monotonicMs();
		const seconds = await client.grantLease(lease, Math.ceil(leaseMs / 1000), { timeoutMs: leaseMs });

		const revision = this.#isClosed ? undefined : await this.#createLeaderKey(lease, sentMs + trustedMs(seconds));
		if (revision === undefined || this.#isClosed) {
			await client.revokeLease(lease);
			return;
		}

		logger.info("won the election", { term: revision });
		this.#beginTerm({ lease, revision }, sentMs, seconds);
	}

	#beginTerm(term: Term, sentMs: number, seconds: number): void {
		this.#previous = undefined;
		this.#lastLoggedError = "";
		this.#term = term;
		this.#trackLease(sentMs, seconds);
		this.#options.onWon(term);
	}

	/**
	 * Creates the `leader` key, retrying until `untilMs` while etcd is unreachable. Returns the key's creation revision,
	 * or undefined if another server is the leader or the time ran out.
	 */
	async #createLeaderKey(lease: number, untilMs: number): Promise<number | undefined> {
		const { self, client, keys, clock } = this.#options;
		const value = encodeRecord({ id: self.id, address: self.address });

		while (clock.monotonicMs() < untilMs && !this.#isClosed) {
			try {
				const { succeeded, revision, read } = await client.transact({
					compare: [{ key: keys.leader, createRevision: 0 }],
					success: [{ type: "put", key: keys.leader, value, lease }],
					failure: [{ type: "get", key: keys.leader }],
				});
				if (succeeded) return revision;

				// An earlier attempt may have succeeded even though its reply was lost.
				const leaderKey = read[0]?.[0];
				return leaderKey?.lease === lease ? leaderKey.createRevision : undefined;
			} catch (error) {
				if (errorCode(error) !== "ETCD_UNREACHABLE") throw error;
				await pause(retryMs, clock);
			}
		}

		return undefined;
	}

	/**
	 * Trusts the lease for the granted time, counted from `sentMs`, and schedules a renewal after a third of that time.
	 */
	#trackLease(sentMs: number, seconds: number): void {
		const { clock, logger } = this.#options;
		this.#validUntilMs = sentMs + trustedMs(seconds);

		this.#expiry?.cancel();
		this.#expiry = clock.after(Math.max(0, this.#validUntilMs - clock.monotonicMs()), () => {
			logger.warn("failed to renew the leader's lease in etcd in time; stepping down as leader");
			this.#previous = this.#term;
			this.#endTerm();
		});

		this.#renewLater((seconds * 1000) / 3);
	}

	#renewLater(pauseMs: number): void {
		this.#renewal?.cancel();
		this.#renewal = this.#options.clock.after(pauseMs, () => void this.#renew());
	}

	/** Renews the lease. Steps down if it has expired, and tries again soon if the call fails. Never throws. */
	async #renew(): Promise<void> {
		const { client, clock, logger } = this.#options;
		const term = this.#term;
		if (term === undefined) return;

		const sentMs = clock.monotonicMs();
		try {
			const seconds = await client.renewLease(term.lease);
			if (this.#term !== term) return;
			if (seconds > 0) {
				this.#trackLease(sentMs, seconds);
				return;
			}

			logger.warn("the leader's lease in etcd has expired; stepping down as leader");
			this.#endTerm();
		} catch (error) {
			if (this.#term !== term) return;
			logger.debug("failed to renew the leader's lease in etcd; trying again", { error: errorMessage(error) });
			this.#renewLater(retryMs);
		}
	}
}

/** Returns how long the leader relies on a lease that etcd granted for this many seconds. */
function trustedMs(seconds: number): number {
	return seconds * 1000 * trustedFraction - marginMs;
}

/** Returns a random lease ID that is small enough for a double to represent exactly. */
export function randomLeaseId(random: Random): number {
	const bytes = random.bytes(6);
	return 1 + bytes.reduce((sum, byte) => sum * 256 + byte, 0);
}
