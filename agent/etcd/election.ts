import { type Clock, pause, type Random, type Timer } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Peer } from "../raft/index.ts";
import type { EtcdClient } from "./client/index.ts";
import { encodeRecord, type Keys } from "./layout.ts";

/**
 * The leader trusts its lease for this share of the time that etcd granted, because clocks do not run at exactly the same speed, and ends this much
 * earlier, as a margin for answers that were read but not sent yet.
 */
const trustedShare = 0.99;
const marginMs = 250;
/** Pause before a failed renewal or election is repeated. */
const retryMs = 200;
/** Limits how long a server that ends waits for its attempt to lead. */
const closeMsMax = 1_000;
/** The servers that are not the successor of a leader that gave up wait this long before they try to lead. */
export const successorMs = 2_000;

/** One leadership of this server. */
export interface Term {
	readonly lease: number;
	/** Creation revision of the key `leader`. Every write compares it. */
	readonly revision: number;
}

interface ElectionOptions {
	readonly self: Peer;
	readonly client: EtcdClient;
	readonly keys: Keys;
	readonly leaseMs: number;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	/** Resolves when this server can take part: no earlier batch has an unknown outcome. */
	readonly ready: () => Promise<void>;
	readonly onWon: (term: Term) => void;
	readonly onLost: () => void;
}

/** Elects this server if the key `leader` does not exist, and renews the lease to which the key belongs. */
export class Election {
	readonly #options: ElectionOptions;
	#term: Term | undefined;
	/** End of the lease by this server's clock, counted from the moment when the last successful renewal was sent. */
	#validUntilMs = 0;
	#renewal: Timer | undefined;
	#expiry: Timer | undefined;
	/** The last leadership, if this server could not renew its lease in time. */
	#previous: Term | undefined;
	/** The running attempt to lead. */
	#trying: Promise<void> | undefined;
	#isClosed = false;
	/** The last error that was logged as a warning. */
	#reported = "";
	#waitUntilMs = Number.NEGATIVE_INFINITY;

	constructor(options: ElectionOptions) {
		this.#options = options;
	}

	/** This server's leadership, or undefined if it does not lead or its lease has ended. */
	get term(): Term | undefined {
		return this.#options.clock.monotonicMs() < this.#validUntilMs ? this.#term : undefined;
	}

	/** Waits for this long before the next attempt, so that another server can take over. */
	holdBack(ms: number): void {
		this.#waitUntilMs = this.#options.clock.monotonicMs() + ms;
	}

	/** Tries to lead. Must be called when the key `leader` does not exist. Never throws. */
	run(): Promise<void> {
		return this.#attempt(() => this.#win());
	}

	/**
	 * Continues this server's last leadership if the key `leader` still has this creation revision. After an outage, etcd gives old leases their
	 * whole time again, so other servers would have to wait for it. Never throws.
	 */
	async resume(revision: number): Promise<void> {
		const previous = this.#previous;
		if (previous?.revision !== revision) return;
		await this.#attempt(async () => {
			const sentMs = this.#options.clock.monotonicMs();
			const seconds = await this.#options.client.renewLease(previous.lease);
			if (seconds > 0 && !this.#isClosed) this.#begin({ ...previous }, sentMs, seconds);
		});
	}

	async #attempt(act: () => Promise<void>): Promise<void> {
		const isHeldBack = this.#options.clock.monotonicMs() < this.#waitUntilMs;
		if (this.#trying !== undefined || this.#isClosed || this.#term !== undefined || isHeldBack) return;
		this.#trying = this.#tryTo(act);
		await this.#trying;
		this.#trying = undefined;
	}

	/** Never throws. */
	async #tryTo(act: () => Promise<void>): Promise<void> {
		const { ready, logger } = this.#options;
		try {
			await ready();
			await act();
		} catch (error) {
			if (this.#isClosed) return;
			const message = errorMessage(error);
			// Attempts follow each other every second, for example while etcd is out of space.
			const level = message === this.#reported ? "debug" : "warn";
			logger[level]("failed to take part in the election; trying again", { error: message });
			this.#reported = message;
		}
	}

	#lose(): void {
		if (this.#term === undefined) return;
		this.#term = undefined;
		this.#validUntilMs = 0;
		this.#renewal?.cancel();
		this.#expiry?.cancel();
		this.#options.onLost();
	}

	/** Names the server that should lead next, so that the others hold back. Fails with the errors of the client. */
	async nameSuccessor(successor: string): Promise<void> {
		const { self, client, keys } = this.#options;
		const term = this.#term;
		if (term === undefined) return;
		const value = encodeRecord({ id: self.id, address: self.address, successor });
		await client.transact({
			compare: [{ key: keys.leader, createRevision: term.revision }],
			success: [{ type: "put", key: keys.leader, value, lease: term.lease }],
		});
	}

	/** Ends the leadership, and deletes the key `leader` so that another server can lead immediately. */
	async resign(): Promise<void> {
		const lease = (this.#term ?? this.#previous)?.lease;
		this.#previous = undefined;
		this.#lose();
		if (lease !== undefined) await this.#options.client.revokeLease(lease);
	}

	/** Gives up the lease. An attempt that is running could otherwise create the key `leader` for a server that has ended. */
	async close(): Promise<void> {
		this.#isClosed = true;
		if (this.#trying !== undefined) await Promise.race([this.#trying, pause(closeMsMax, this.#options.clock)]);
		await this.resign();
	}

	async #win(): Promise<void> {
		const { client, clock, random, leaseMs, logger } = this.#options;
		const lease = randomLease(random);
		const sentMs = clock.monotonicMs();
		const seconds = await client.grantLease(lease, Math.ceil(leaseMs / 1000), { timeoutMs: leaseMs });
		const revision = this.#isClosed ? undefined : await this.#claim(lease, sentMs + trustedMs(seconds));
		if (revision === undefined || this.#isClosed) {
			await client.revokeLease(lease);
			return;
		}
		logger.info("won the election", { term: revision });
		this.#begin({ lease, revision }, sentMs, seconds);
	}

	#begin(term: Term, sentMs: number, seconds: number): void {
		this.#previous = undefined;
		this.#reported = "";
		this.#term = term;
		this.#extend(sentMs, seconds);
		this.#options.onWon(term);
	}

	/** Creates the key `leader`. Returns its creation revision, or undefined if another server leads. */
	async #claim(lease: number, untilMs: number): Promise<number | undefined> {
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
				// An earlier attempt may have succeeded without an answer.
				const found = read[0]?.[0];
				return found?.lease === lease ? found.createRevision : undefined;
			} catch (error) {
				if (errorCode(error) !== "ETCD_UNREACHABLE") throw error;
				await pause(retryMs, clock);
			}
		}
		return undefined;
	}

	/** Trusts the lease for the time that etcd has granted since `sentMs`, and renews it after a third of it. */
	#extend(sentMs: number, seconds: number): void {
		const { clock, logger } = this.#options;
		this.#validUntilMs = sentMs + trustedMs(seconds);
		this.#expiry?.cancel();
		this.#expiry = clock.after(Math.max(0, this.#validUntilMs - clock.monotonicMs()), () => {
			logger.warn("failed to renew the leader's lease in etcd in time; this server stops leading");
			this.#previous = this.#term;
			this.#lose();
		});
		this.#renewLater((seconds * 1000) / 3);
	}

	#renewLater(pauseMs: number): void {
		this.#renewal?.cancel();
		this.#renewal = this.#options.clock.after(pauseMs, () => void this.#renew());
	}

	/** Never throws. */
	async #renew(): Promise<void> {
		const { client, clock, logger } = this.#options;
		const term = this.#term;
		if (term === undefined) return;
		const sentMs = clock.monotonicMs();
		try {
			const seconds = await client.renewLease(term.lease);
			if (this.#term !== term) return;
			if (seconds > 0) {
				this.#extend(sentMs, seconds);
				return;
			}
			logger.warn("the leader's lease in etcd has ended; this server stops leading");
			this.#lose();
		} catch (error) {
			if (this.#term !== term) return;
			logger.debug("failed to renew the leader's lease in etcd; trying again", { error: errorMessage(error) });
			this.#renewLater(retryMs);
		}
	}
}

function trustedMs(seconds: number): number {
	return seconds * 1000 * trustedShare - marginMs;
}

/** Returns an ID that a double represents exactly. */
function randomLease(random: Random): number {
	const bytes = random.bytes(6);
	return 1 + bytes.reduce((sum, byte) => sum * 256 + byte, 0);
}
