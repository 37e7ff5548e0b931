import { link } from "node:fs/promises";
import { openAesGcm, sealAesGcm } from "../../lib/crypto/index.ts";
import type { Random } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { asString } from "../../lib/json/json-object.ts";
import { readTextFile, stageFile } from "../../lib/node/index.ts";
import type { SharedRecords } from "./store.ts";
import { storeKeys } from "./store-keys.ts";

export const secretBytes = 32;
const nonceBytes = 12;

/**
 * The secret that all balancers share. It seals (encrypts) private keys with AES-GCM before they go into the KV store.
 * A sealed text can be opened (decrypted) only with the same `purpose`. Callers pass the KV key as the purpose, so a
 * sealed text cannot be moved to another key.
 */
export class Secret {
	readonly #key: Uint8Array;
	readonly #random: Random;

	constructor(key: Uint8Array, random: Random) {
		this.#key = key;
		this.#random = random;
	}

	seal(text: string, purpose: string): string {
		const nonce = this.#random.bytes(nonceBytes);
		const sealed = sealAesGcm(Buffer.from(text), { key: this.#key, nonce, additionalData: Buffer.from(purpose) });
		return Buffer.concat([nonce, sealed]).toString("base64");
	}

	/** Decrypts a sealed text. Returns undefined if it is damaged, or was sealed with a different secret or purpose. */
	open(sealed: string | undefined, purpose: string): string | undefined {
		const bytes = Buffer.from(sealed ?? "", "base64");
		const options = { key: this.#key, nonce: bytes.subarray(0, nonceBytes), additionalData: Buffer.from(purpose) };
		const opened = openAesGcm(bytes.subarray(nonceBytes), options);
		return opened && Buffer.from(opened).toString();
	}

	/**
	 * Returns whether this is the secret that the records in the KV store were sealed with, by trying to open their check
	 * value.
	 */
	matchesStore(records: SharedRecords): boolean {
		return this.open(asString(records.get(storeKeys.secretCheck)?.["sealed"]), storeKeys.secretCheck) !== undefined;
	}
}

/**
 * Loads the secret that all balancers share from the key file at `path`, and verifies it against the KV store. The
 * first balancer creates the file, and stores the check value that later balancers compare with. Error:
 * `ROUTES_SECRET`.
 */
export async function loadSharedSecret(path: string, records: SharedRecords, random: Random): Promise<Secret> {
	const { secretCheck } = storeKeys;
	const isFirstBalancer = () => records.get(secretCheck) === undefined;
	const advice = "copy the first balancer's key file to that path";

	const key = (await readKey(path)) ?? (isFirstBalancer() ? await createKey(path, random) : undefined);
	if (key === undefined) throw secretError(`the key file ${path} is missing; ${advice}`);
	const secret = new Secret(key, random);

	if (isFirstBalancer()) {
		const check = { [secretCheck]: { sealed: secret.seal("", secretCheck) } };
		await records.update([secretCheck], () => (isFirstBalancer() ? check : undefined));
	}

	if (!secret.matchesStore(records))
		throw secretError(
			`the key file ${path} contains a different secret from the one that the other balancers use; ${advice}`,
		);
	return secret;
}

/** Reads the key file. Returns undefined if it does not exist. Error: `ROUTES_SECRET`. */
export async function readKey(path: string): Promise<Uint8Array | undefined> {
	let text: string;
	try {
		text = (await readTextFile(path, { maxBytes: 1_024 })).trim();
	} catch (error) {
		if (errorCode(error) === "ENOENT") return undefined;
		throw secretError(`cannot read the key file: ${errorMessage(error)}`);
	}

	if (!/^[\w+/-]{43}=?$/.test(text))
		throw secretError(`the key file ${path} must contain one line with ${secretBytes} bytes in base64`);
	return Buffer.from(text, "base64");
}

async function createKey(path: string, random: Random): Promise<Uint8Array | undefined> {
	try {
		const staged = await stageFile(path, `${Buffer.from(random.bytes(secretBytes)).toString("base64")}\n`, {
			mode: 0o600,
		});
		// Unlike a rename, a hard link never replaces a file that another balancer has created at the same time.
		await link(staged.temporary, path).finally(staged.discard);
		await staged.settle();
	} catch (error) {
		if (errorCode(error) !== "EEXIST") throw secretError(`cannot create the key file ${path}: ${errorMessage(error)}`);
	}

	return readKey(path);
}

function secretError(message: string): DiscoError {
	return new DiscoError("ROUTES_SECRET", message);
}
