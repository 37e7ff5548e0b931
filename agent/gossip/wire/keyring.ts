import { sameBytes } from "../../../lib/collections/bytes.ts";
import { keyReference } from "../../../lib/crypto/index.ts";
import { DiscoError } from "../../../lib/errors.ts";

/**
 * The gossip encryption keys of a pool. The first (primary) key encrypts, and every key is tried for decryption. Error
 * messages never contain keys.
 */
export class Keyring {
	#keys: readonly Uint8Array[];
	/** The keys that must not be revealed in key listings yet, because a removed member could still read those. */
	#secretKeys: readonly Uint8Array[] = [];

	constructor(primary: Uint8Array, others: readonly Uint8Array[] = []) {
		this.#keys = [];
		for (const key of [primary, ...others]) this.install(key);
	}

	get primary(): Uint8Array {
		return this.#keys[0] as Uint8Array;
	}

	/** All keys, the primary one first. */
	get keys(): readonly Uint8Array[] {
		return this.#keys;
	}

	has(key: Uint8Array): boolean {
		return this.#keys.some((known) => sameBytes(known, key));
	}

	/**
	 * The keys as they appear in a listing that other members can read. A secret key is replaced by its reference (an
	 * identifier that does not reveal it) until it becomes the primary key. From then on it is safe to list, because only
	 * members that already have it can decrypt the listing.
	 */
	get listedKeys(): readonly Uint8Array[] {
		return this.#keys.map((key) => (this.#isSecret(key) ? keyReference(key) : key));
	}

	/** Returns the key that the reference identifies, if it is installed. */
	findByReference(reference: Uint8Array): Uint8Array | undefined {
		return this.#keys.find((key) => sameBytes(keyReference(key), reference));
	}

	/** Like `install`, but hides the key from listings until it becomes the primary key. */
	installSecret(key: Uint8Array): void {
		if (this.has(key)) return;
		this.install(key);
		this.#secretKeys = [...this.#secretKeys, key.slice()];
	}

	#isSecret(key: Uint8Array): boolean {
		return this.#secretKeys.some((secretKey) => sameBytes(secretKey, key));
	}

	/** Adds a key if it is not in the keyring. The primary key stays the same. Fails with `GOSSIP_KEY_INVALID`. */
	install(key: Uint8Array): void {
		if (![16, 24, 32].includes(key.length))
			throw new DiscoError("GOSSIP_KEY_INVALID", "key size must be 16, 24 or 32 bytes");
		if (!this.has(key)) this.#keys = [...this.#keys, key.slice()];
	}

	/** Makes an installed key the primary one. Fails with `GOSSIP_KEY_UNKNOWN`. */
	use(key: Uint8Array): void {
		if (!this.has(key)) throw new DiscoError("GOSSIP_KEY_UNKNOWN", "Requested key is not in the keyring");
		this.#keys = [key.slice(), ...this.#keys.filter((known) => !sameBytes(known, key))];
		this.#secretKeys = this.#secretKeys.filter((secretKey) => !sameBytes(secretKey, key));
	}

	/** Removes a key. Does nothing if the key is unknown. Fails with `GOSSIP_KEY_PRIMARY` for the primary key. */
	remove(key: Uint8Array): void {
		if (sameBytes(key, this.primary))
			throw new DiscoError("GOSSIP_KEY_PRIMARY", "Removing the primary key is not allowed");
		this.#keys = this.#keys.filter((known) => !sameBytes(known, key));
		this.#secretKeys = this.#secretKeys.filter((secretKey) => !sameBytes(secretKey, key));
	}
}
