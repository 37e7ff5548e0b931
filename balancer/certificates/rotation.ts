import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { kvText } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { asString } from "../../lib/json/json-object.ts";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { accountKind, retiredAccountKeys } from "./acme/account-key.ts";
import { localCaKind } from "./local-ca.ts";
import { type CommandDependencies, commandStore, type RequestedRenewals, renewAll } from "./renewal-requests.ts";
import { readKey, Secret, secretBytes } from "./secret.ts";
import { sharedKeyChanges } from "./shared-key.ts";
import type { RecordChanges, Store } from "./store.ts";
import { storeKeys } from "./store-keys.ts";

export interface RotationOptions extends CommandDependencies {
	readonly keyFile: string;
	/** Whether to continue even if the key file cannot decrypt the stored keys. */
	readonly force: boolean;
	/** Sends the new secret (base64) to the balancers, and resolves once it is in `keyFile`. */
	distribute(key: string): Promise<void>;
}

export interface Rotation extends RequestedRenewals {
	/** Whether a local CA existed. It has been replaced, so clients must trust the new one. */
	readonly hasLocalCa: boolean;
}

type Decrypter = Pick<Secret, "open">;

/**
 * The most previous ACME account keys that are kept. Each one costs a request to the CA before a balancer can start
 * ordering.
 */
const retiredKeysMax = 4;

/**
 * Replaces the balancers' secret and every private key that was encrypted (sealed) with it. Sites keep their
 * certificates until the new ones arrive. The previous secrets are kept in a journal file until the end, so that an
 * interrupted rotation can be rerun. Errors: `ROUTES_SECRET`, `CERTIFICATE_STORE`, or any error from the client.
 */
export async function rotateRouteKeys(options: RotationOptions): Promise<Rotation> {
	const { keyFile, force, random } = options;
	const { secretCheck, localAuthority } = storeKeys;
	const store = commandStore(options);
	const journalPath = `${keyFile}.previous`;

	const previousKeys = await readPreviousKeys(keyFile, journalPath);
	const secrets = previousKeys.map((key) => new Secret(Buffer.from(key, "base64"), random));
	const previous: Decrypter = {
		open: (...args) => secrets.map((each) => each.open(...args)).find((text) => text !== undefined),
	};

	// Before changing any key file, verify that the ACL token has write permission, by writing the check value back
	// unchanged. The result also shows whether the KV store has any encrypted data yet.
	const hasEncryptedData = await store.update(
		[secretCheck],
		() => store.get(secretCheck) && { [secretCheck]: store.get(secretCheck) },
	);
	if (hasEncryptedData && !force && !secrets.some((each) => each.matchesStore(store))) {
		throw new DiscoError(
			"ROUTES_SECRET",
			`${keyFile} cannot decrypt the stored keys; specify the balancers' key file with -key-file. If that secret is lost, use -force`,
		);
	}

	const key = Buffer.from(random.bytes(secretBytes));
	await writeFileAtomic(journalPath, previousKeys.join("\n"), { mode: 0o600 });
	await options.distribute(key.toString("base64"));

	const next = new Secret(key, random);
	await resealCertificates(store, previous, next, options);
	await replaceSharedKeys(store, previous, next, options);
	const renewals = await renewAll(store);

	await rm(journalPath, { force: true });
	return { ...renewals, hasLocalCa: store.get(localAuthority) !== undefined };
}

/** Returns the current secret and any secrets that an interrupted rotation has left in the journal, in base64. */
async function readPreviousKeys(keyFile: string, journalPath: string): Promise<readonly string[]> {
	const key = await readKey(keyFile);
	if (key === undefined) throw new DiscoError("ROUTES_SECRET", `the key file ${keyFile} is missing`);

	const interrupted = existsSync(journalPath) ? (await readFile(journalPath, "utf8")).split("\n") : [];
	return [...new Set([Buffer.from(key).toString("base64"), ...interrupted])];
}

/**
 * Re-encrypts the current certificates with the new secret, so that a machine that joins before the renewals finish can
 * serve them.
 */
async function resealCertificates(
	store: Store,
	previous: Decrypter,
	next: Secret,
	{ client }: CommandDependencies,
): Promise<void> {
	const keys = [...(await store.list(storeKeys.certificates)), ...(await store.list(storeKeys.imported("")))];

	for (const key of keys) {
		const { value: pair } = await client.kv.get(key);
		const pem = pair && previous.open(kvText(pair), key);
		// A certificate that cannot be decrypted is skipped, and so is one whose check-and-set fails because it has just
		// changed. Its renewal will replace it.
		if (pair === undefined || pem === undefined) continue;
		await client.txn.kv([{ verb: "cas", key, value: next.seal(pem, key), index: pair.ModifyIndex }]);
	}
}

/** Switches all balancers to the new secret, ACME account key and local CA in one transaction. */
async function replaceSharedKeys(
	store: Store,
	previous: Decrypter,
	next: Secret,
	{ clock }: CommandDependencies,
): Promise<void> {
	const { secretCheck, account, localAuthority } = storeKeys;
	const caKind = localCaKind(clock);

	await store.update([secretCheck, account, localAuthority], () => ({
		[secretCheck]: { sealed: next.seal("", secretCheck) },
		...accountChanges(store, previous, next),
		...(store.get(localAuthority) && sharedKeyChanges(caKind, caKind.create(), next)),
	}));
}

/**
 * Returns the KV writes that replace the ACME account's key. The previous keys are stored next to the new one, because
 * the CA accepts a key change only if it is signed with the account's previous key.
 */
function accountChanges(store: Store, previous: Decrypter, next: Secret): RecordChanges {
	const { account } = storeKeys;
	const record = store.get(account);
	if (record === undefined) return {};

	const currentKey = previous.open(asString(record["sealed"]), account + asString(record["publicPart"]));
	const keys = [currentKey ?? [], retiredAccountKeys(record, previous)].flat().slice(0, retiredKeysMax);

	const retired = keys.map((key) => next.seal(key, account));
	return sharedKeyChanges(accountKind, accountKind.create(), next, { retired });
}
