import type { Clock } from "../../../lib/env/index.ts";
import { asNumber, asString } from "../../../lib/json/json-object.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { DnsRecord } from "../../dns/message.ts";
import { DnsError, isWithin } from "../../dns/provider.ts";
import { shortHash } from "../copies.ts";
import { dayMs, hourMs } from "../order-limits.ts";
import type { Secret } from "../secret.ts";
import type { SharedRecords } from "../store.ts";
import { storeKeys } from "../store-keys.ts";
import type { ChallengeTarget } from "./challenge-target.ts";

interface Dependencies {
	readonly records: SharedRecords;
	readonly secret: Secret;
	readonly clock: Clock;
	readonly log: Logger;
	/** Returns the target at which a tracked record was published. Error: `DnsError`. */
	targetFor(name: string, zone: string | undefined): Promise<ChallengeTarget>;
	/** Removes the wildcard copies that were added for the challenge at `name`. Error: `DnsError`. */
	removeCopies(name: string, copies: readonly DnsRecord[]): Promise<void>;
}

const retryMsMin = 10_000;
/** A failed removal is retried until the record is this old. */
const removalRetryMsMax = 7 * dayMs;

/**
 * Adds temporary DNS records for DNS-01 challenges, and makes sure that they are removed again. These are the
 * challenge's TXT records, and copies of any wildcard record that the TXT records would hide (see wildcard-copies.ts).
 *
 * Before a record is added, a tracking entry for it is written to the KV store. After a crash or a failed removal, any
 * balancer can use these entries to remove exactly the records that we added. This is called a sweep.
 */
export class ChallengeRecords {
	readonly #deps: Dependencies;
	/** The keys of the tracking entries whose records a running challenge needs. */
	readonly #inUse = new Set<string>();
	/** The sweeps in progress, by the key of their tracking entry. */
	readonly #sweeps = new Map<string, Promise<void>>();

	constructor(deps: Dependencies) {
		this.#deps = deps;
	}

	/**
	 * Publishes these values as TXT records while `work` runs. A failed removal is retried later and does not fail the
	 * work.
	 */
	async withTxtRecords(target: ChallengeTarget, values: readonly string[], work: () => Promise<void>): Promise<void> {
		const { records, clock } = this.#deps;
		const { name, zone } = target;
		const valuesByKey = new Map<string, string>();

		try {
			for (const value of values) {
				const key = storeKeys.challenges + shortHash(`${name} ${value}`);
				valuesByKey.set(key, value);
				this.#inUse.add(key);

				// Let any running sweep of this key finish first, or it could remove the value again. That can happen because a
				// resumed order uses the same value as before.
				await this.#sweeps.get(key);
				await records.update([key], () => ({
					[key]: { addedMs: clock.nowMs(), ...records.get(key), name, zone, value },
				}));
				await target.add(value);
			}
			await work();
		} finally {
			await this.#release(target, valuesByKey).finally(() => {
				for (const key of valuesByKey.keys()) this.#inUse.delete(key);
			});
		}
	}

	/**
	 * Tracks the wildcard copies that `work` adds, and removes them afterwards. The list of copies is encrypted and
	 * authenticated, so that a forged entry in the KV store cannot make us delete address records.
	 */
	async withCopies(name: string, copies: readonly DnsRecord[], work: () => Promise<void>): Promise<void> {
		const { records, secret, clock } = this.#deps;
		const text = JSON.stringify(copies);
		const key = storeKeys.challenges + shortHash(text);

		this.#inUse.add(key);
		try {
			await this.#sweeps.get(key);
			await records.update([key], () => ({ [key]: { addedMs: clock.nowMs(), name, copies: secret.seal(text, key) } }));
			await work();
		} finally {
			await this.#releaseCopies(key, name, copies).finally(() => this.#inUse.delete(key));
		}
	}

	/**
	 * Removes wildcard copies, unless a tracked TXT record still exists below one of them. That record would hide the
	 * wildcard, so the removal is postponed.
	 */
	async #releaseCopies(key: string, name: string, copies: readonly DnsRecord[]): Promise<void> {
		const { records } = this.#deps;
		const entries = [...records.keys()]
			.filter((each) => each.startsWith(storeKeys.challenges))
			.map((each) => records.get(each));
		const areStillNeeded = entries.some(
			(entry) => entry?.["value"] !== undefined && copies.some((copy) => isWithin(String(entry["name"]), copy.name)),
		);

		const failure = areStillNeeded
			? new DnsError("the challenge's TXT record still exists")
			: await catchDnsError(this.#deps.removeCopies(name, copies));
		await this.#recordRemoval(key, failure);
	}

	/** Returns when the records in a tracking entry should be swept. That is never while a challenge is using them. */
	sweepAtMs(key: string): number {
		return this.#inUse.has(key)
			? Number.POSITIVE_INFINITY
			: (asNumber(this.#deps.records.get(key)?.["removeAtMs"]) ?? 0);
	}

	/** Removes the DNS records in a tracking entry that was left behind. */
	sweep(key: string): Promise<void> {
		const sweep = this.#sweep(key).finally(() => this.#sweeps.delete(key));
		this.#sweeps.set(key, sweep);
		return sweep;
	}

	async #sweep(key: string): Promise<void> {
		const { records, clock } = this.#deps;
		// An update without changes rereads the entry, which another balancer may have changed.
		await records.update([key], () => undefined);
		if (this.sweepAtMs(key) > clock.nowMs()) return;

		const [name = "", zone, value = ""] = ["name", "zone", "value"].map((field) => asString(records.get(key)?.[field]));

		const sealed = asString(records.get(key)?.["copies"]);
		const copies = sealed && this.#deps.secret.open(sealed, key);
		if (copies) return this.#releaseCopies(key, name, JSON.parse(copies));
		if (sealed)
			this.#deps.log.warn(
				`cannot decrypt the list of temporary DNS records for ${name}, which were copied from its wildcard record; delete them at your DNS provider`,
			);

		// Operators can edit these KV keys by hand, so remove the record only if it looks like a challenge. Otherwise, just
		// delete the entry.
		const isChallenge = /^\w[\w.-]*$/.test(name) && /^[\w-]{43}$/.test(value);
		const remove = async () => (await this.#deps.targetFor(name, zone)).remove(value);
		await this.#recordRemoval(key, isChallenge ? await catchDnsError(remove()) : undefined);
	}

	/**
	 * Removes all TXT records before updating any tracking entry. During a shutdown, writes to the KV store fail, and
	 * that must not leave records behind.
	 */
	async #release(target: ChallengeTarget, valuesByKey: ReadonlyMap<string, string>): Promise<void> {
		const failures = new Map<string, DnsError | undefined>();
		for (const [key, value] of valuesByKey) failures.set(key, await catchDnsError(target.remove(value)));
		for (const [key, failure] of failures) await this.#recordRemoval(key, failure);
	}

	/**
	 * Deletes the tracking entry after a successful removal. After a failure, schedules a retry unless the entry is too
	 * old.
	 */
	async #recordRemoval(key: string, failure: DnsError | undefined): Promise<void> {
		const { records, clock, log } = this.#deps;
		const entry = records.get(key);
		if (entry === undefined) return;

		const nowMs = clock.nowMs();
		const ageMs = nowMs - (asNumber(entry["addedMs"]) ?? 0);
		const willRetry = failure !== undefined && ageMs < removalRetryMsMax;

		if (failure !== undefined) {
			const isTxtRecord = entry["copies"] === undefined;
			const description = isTxtRecord ? "a TXT record of" : "the temporary copies of the wildcard record for";
			const leftover = isTxtRecord ? `the value ${asString(entry["value"])}` : "them";
			const advice = willRetry ? "will retry later" : `remove ${leftover} manually`;
			log.warn(`failed to remove ${description} ${asString(entry["name"])}: ${failure.message}; ${advice}`);
		}

		// Waiting for as long as the entry's age doubles the delay with each attempt.
		const backoffMs = Math.min(Math.max(ageMs, retryMsMin), hourMs);
		const removeAtMs = Math.max(failure?.retryAtMs ?? 0, nowMs + backoffMs);
		const updated = willRetry ? { ...entry, removeAtMs } : undefined;
		await records.update([key], () => records.get(key) && { [key]: updated });
	}
}

async function catchDnsError(work: Promise<void>): Promise<DnsError | undefined> {
	try {
		await work;
		return undefined;
	} catch (error) {
		if (error instanceof DnsError) return error;
		throw error;
	}
}
