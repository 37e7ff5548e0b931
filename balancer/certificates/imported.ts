import { X509Certificate } from "node:crypto";
import { asNumber, asString, parseObject } from "../../lib/json/json-object.ts";
import type { Logger } from "../../lib/log/index.ts";
import { wildcardForHost } from "../../protocol/routes/index.ts";
import { LocalCopies, shortHash } from "./copies.ts";
import { certificateNames } from "./pair.ts";
import type { Secret } from "./secret.ts";
import type { Store } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import type { HostCertificate } from "./types.ts";

/** A certificate that was ordered by another program, such as Traefik, and then imported. */
export interface ImportedCertificate extends HostCertificate {
	readonly names: readonly string[];
	/** When the hosts that it covers start ordering their own certificates. */
	readonly renewAtMs: number;
	/**
	 * The KV store's ID when this certificate was last seen there. A store that has lost its data gets a new ID, which
	 * lets us tell a lost certificate (keep the copy) from a deleted one (drop the copy).
	 */
	readonly storeId?: string;
}

/** How long a certificate is kept after it has expired, because an expired certificate is better than none. */
const graceMs = 30 * 86_400_000;
/**
 * How often to check whether the KV keys of imported certificates were deleted. They are outside the watched prefix, so
 * they must be polled.
 */
const deletionCheckIntervalMs = 10_000;
/** Older versions of Consul allow only 64 operations in a transaction. */
const removalsMax = 50;

/**
 * Parses a PEM text that `checkedPem` has validated. The certificate is due for renewal after two thirds of its
 * lifetime.
 */
export function parseImportedCertificate(pem: string): ImportedCertificate {
	const leaf = new X509Certificate(pem);
	const [notBeforeMs, notAfterMs] = [Date.parse(leaf.validFrom), Date.parse(leaf.validTo)];
	return {
		source: "acme",
		pem,
		names: certificateNames(leaf),
		notAfterMs,
		renewAtMs: notAfterMs - (notAfterMs - notBeforeMs) / 3,
	};
}

/**
 * Keeps local copies of the certificates that `disco routes import` has stored. In the KV store, each certificate has
 * its own encrypted key, and one additional key, the import list, maps their IDs to their expiry times.
 */
export class ImportedCertificates {
	readonly #copies: LocalCopies<ImportedCertificate>;
	readonly #store: Store;
	readonly #log: Logger;
	#byName = new Map<string, ImportedCertificate>();
	/** The version of the import list that was last processed completely. */
	#processedList: object | undefined;
	#lastCheckAtMs = 0;

	constructor(dir: string, store: Store, log: Logger) {
		this.#copies = new LocalCopies(dir, log);
		this.#store = store;
		this.#log = log;
	}

	async load(): Promise<void> {
		await this.#copies.load();
		this.#rebuildIndex();
	}

	/** Returns the certificate for a host. If several match, the one that expires last wins. */
	find(host: string): ImportedCertificate | undefined {
		const [exact, wildcard] = [this.#byName.get(host), this.#byName.get(wildcardForHost(host) ?? host)];
		return (wildcard?.notAfterMs ?? 0) > (exact?.notAfterMs ?? 0) ? wildcard : exact;
	}

	/**
	 * Fetches new certificates, and drops expired and deleted ones. Returns true if the import list has changed or a
	 * certificate was deleted.
	 */
	async update(secret: Secret, nowMs: number): Promise<boolean> {
		await this.#removeExpired(nowMs - graceMs);

		const list = this.#store.get(storeKeys.imports);
		const hasListChanged = list !== this.#processedList;
		const isDeletionCheckDue =
			this.#byName.size > 0 && Math.abs(nowMs - this.#lastCheckAtMs) >= deletionCheckIntervalMs;
		if (!hasListChanged && !isDeletionCheckDue) return false;

		const keys = new Set(await this.#store.list(storeKeys.imported("")));
		const ids = new Set(Object.keys(list ?? {}).filter((id) => keys.has(storeKeys.imported(id))));

		// Read the ID last. If the agent has lost its data since the keys were listed, the ID has changed too, so the
		// missing keys are not mistaken for deleted ones.
		const storeId = await this.#readStoreId();
		if (storeId === undefined) return false;

		for (const id of ids) {
			const copy = this.#copies.get(id) ?? (hasListChanged ? await this.#fetch(id, secret) : undefined);
			if (copy !== undefined && copy.storeId !== storeId) await this.#copies.set(id, { ...copy, storeId });
		}

		const deleted = [...this.#copies.entries()].filter(([id, copy]) => !ids.has(id) && copy.storeId === storeId);
		for (const [id] of deleted) await this.#copies.set(id, undefined);

		this.#processedList = list;
		this.#lastCheckAtMs = nowMs;
		if (!hasListChanged && deleted.length === 0) return false;
		this.#rebuildIndex();
		return true;
	}

	/** The `secretCheck` key holds a ciphertext that is different in every new store, so it doubles as the store's ID. */
	async #readStoreId(): Promise<string | undefined> {
		const secretCheck = parseObject((await this.#store.fetchText(storeKeys.secretCheck)) ?? "");
		return asString(secretCheck["sealed"]);
	}

	async #fetch(id: string, secret: Secret): Promise<ImportedCertificate | undefined> {
		const key = storeKeys.imported(id);
		const pem = secret.open(await this.#store.fetchText(key), key);
		if (pem !== undefined && shortHash(pem) === id) return parseImportedCertificate(pem);

		this.#log.error(`certificates: the key ${key} is missing or damaged; run the import again`);
		return undefined;
	}

	/** Deletes the certificates that expired before `beforeMs`, both from the local copies and from the KV store. */
	async #removeExpired(beforeMs: number): Promise<void> {
		const expiredCopies = [...this.#copies.entries()].filter(([, { notAfterMs }]) => notAfterMs < beforeMs);
		for (const [id] of expiredCopies) await this.#copies.set(id, undefined);
		if (expiredCopies.length > 0) this.#rebuildIndex();

		const planRemoval = () => {
			const listed = Object.entries(this.#store.get(storeKeys.imports) ?? {});
			const expired = listed.filter(([, endMs]) => (asNumber(endMs) ?? 0) < beforeMs).slice(0, removalsMax);
			if (expired.length === 0) return undefined;

			const remaining = listed.filter((each) => !expired.includes(each));
			return {
				...Object.fromEntries(expired.map(([id]) => [storeKeys.imported(id), undefined])),
				[storeKeys.imports]: remaining.length === 0 ? undefined : Object.fromEntries(remaining),
			};
		};

		if (planRemoval() !== undefined) await this.#store.update([storeKeys.imports], planRemoval);
	}

	#rebuildIndex(): void {
		// Later entries overwrite earlier ones, so each name ends up with the certificate that expires last.
		const all = [...this.#copies.entries()].map(([, each]) => each).sort((a, b) => a.notAfterMs - b.notAfterMs);
		this.#byName = new Map(all.flatMap((each) => each.names.map((name) => [name, each] as const)));
	}
}
