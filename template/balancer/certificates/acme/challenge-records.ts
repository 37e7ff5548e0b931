import type { Clock } from "../../../../lib/env/index.ts";
import { asNumber, asString } from "../../../../lib/json/json-object.ts";
import type { Logger } from "../../../../lib/log/index.ts";
import type { DnsRecord } from "../../dns/message.ts";
import { DnsError, isWithin } from "../../dns/provider.ts";
import { shortHash } from "../copies.ts";
import { dayMs, hourMs } from "../order-limits.ts";
import type { Secret } from "../secret.ts";
import type { Records } from "../store.ts";
import { storeKeys } from "../store-keys.ts";
import type { ChallengePlace } from "./challenge-place.ts";

interface Dependencies {
	readonly records: Records;
	readonly secret: Secret;
	readonly clock: Clock;
	readonly log: Logger;
	/** Returns the place where a tracked record was published. Error: `DnsError`. */
	placeOf(name: string, zone: string | undefined): Promise<ChallengePlace>;
	/** Removes the wildcard copies of a challenge's name. Error: `DnsError`. */
	removeCopies(name: string, copies: readonly DnsRecord[]): Promise<void>;
}

const retryMsMin = 10_000;
const removalRetryMsMax = 7 * dayMs;

/**
 * Writes a note about each TXT record to the KV store before adding the record. After a crash, any balancer can use the
 * notes to remove exactly our values.
 */
export class ChallengeRecords {
	readonly #deps: Dependencies;
	readonly #inUse = new Set<string>();
	readonly #sweeps = new Map<string, Promise<void>>();

	constructor(deps: Dependencies) {
		this.#deps = deps;
	}

	/** Publishes values while `work` runs. A failed removal is retried later and does not fail the work. */
	async during(place: ChallengePlace, values: readonly string[], work: () => Promise<void>): Promise<void> {
		const { records, clock } = this.#deps;
		const { name, zone } = place;
		const used = new Map<string, string>();

		try {
			for (const value of values) {
				const key = storeKeys.challenges + shortHash(`${name} ${value}`);
				used.set(key, value);
				this.#inUse.add(key);
				// Wait for any sweep of this key, because a resumed order needs the very value that is being removed.
				await this.#sweeps.get(key);
				await records.update([key], () => ({
					[key]: { addedMs: clock.nowMs(), ...records.get(key), name, zone, value },
				}));
				await place.add(value);
			}
			await work();
		} finally {
			await this.#release(place, used).finally(() => {
				for (const key of used.keys()) this.#inUse.delete(key);
			});
		}
	}

	/**
	 * Writes a note about the wildcard copies that `work` adds, and removes them afterwards. The note is sealed, so that
	 * a forged one cannot delete addresses.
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

	async #releaseCopies(key: string, name: string, copies: readonly DnsRecord[]): Promise<void> {
		const { records } = this.#deps;
		const notes = [...records.keys()]
			.filter((each) => each.startsWith(storeKeys.challenges))
			.map((each) => records.get(each));
		const areNeeded = notes.some(
			(note) => note?.["value"] !== undefined && copies.some((copy) => isWithin(String(note["name"]), copy.name)),
		);

		const failure = areNeeded
			? new DnsError("the challenge's TXT record still exists")
			: await catchDnsError(this.#deps.removeCopies(name, copies));
		await this.#recordRemoval(key, failure);
	}

	/** Returns when the record that a key tracks should be removed. */
	removalMs(key: string): number {
		return this.#inUse.has(key)
			? Number.POSITIVE_INFINITY
			: (asNumber(this.#deps.records.get(key)?.["removeAtMs"]) ?? 0);
	}

	/** Removes a record that was left behind. */
	sweep(key: string): Promise<void> {
		const sweep = this.#sweep(key).finally(() => this.#sweeps.delete(key));
		this.#sweeps.set(key, sweep);
		return sweep;
	}

	async #sweep(key: string): Promise<void> {
		const { records, clock } = this.#deps;
		await records.update([key], () => undefined);
		if (this.removalMs(key) > clock.nowMs()) return;

		const [name = "", zone, value = ""] = ["name", "zone", "value"].map((field) => asString(records.get(key)?.[field]));

		const sealed = asString(records.get(key)?.["copies"]);
		const copies = sealed && this.#deps.secret.open(sealed, key);
		if (copies) return this.#releaseCopies(key, name, JSON.parse(copies));
		if (sealed)
			this.#deps.log.warn(`cannot decrypt the list of wildcard copies for ${name}; remove the copies manually`);

		// Operators can write these keys too, so remove the value only if it looks like a challenge.
		const isChallenge = /^\w[\w.-]*$/.test(name) && /^[\w-]{43}$/.test(value);
		const remove = async () => (await this.#deps.placeOf(name, zone)).remove(value);
		await this.#recordRemoval(key, isChallenge ? await catchDnsError(remove()) : undefined);
	}

	/**
	 * Removes all values before updating any note, because notes cannot be written while the balancer is shutting down.
	 */
	async #release(place: ChallengePlace, used: ReadonlyMap<string, string>): Promise<void> {
		const failures = new Map<string, DnsError | undefined>();
		for (const [key, value] of used) failures.set(key, await catchDnsError(place.remove(value)));
		for (const [key, failure] of failures) await this.#recordRemoval(key, failure);
	}

	/** Deletes the note after a successful removal. After a failure, schedules a retry unless the note is too old. */
	async #recordRemoval(key: string, failure: DnsError | undefined): Promise<void> {
		const { records, clock, log } = this.#deps;
		const note = records.get(key);
		if (note === undefined) return;

		const nowMs = clock.nowMs();
		const ageMs = nowMs - (asNumber(note["addedMs"]) ?? 0);
		const willRetry = failure !== undefined && ageMs < removalRetryMsMax;

		if (failure !== undefined) {
			const [what, which] =
				note["copies"] === undefined
					? ["a TXT record of", `the value ${asString(note["value"])}`]
					: ["the wildcard copies for", "them"];
			const next = willRetry ? "will retry later" : `remove ${which} manually`;
			log.warn(`failed to remove ${what} ${asString(note["name"])}: ${failure.message}; ${next}`);
		}

		const backoffMs = Math.min(Math.max(ageMs, retryMsMin), hourMs);
		const removeAtMs = Math.max(failure?.retryAtMs ?? 0, nowMs + backoffMs);
		await records.update([key], () => records.get(key) && { [key]: willRetry ? { ...note, removeAtMs } : undefined });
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
