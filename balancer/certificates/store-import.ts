import { chownSync, existsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { Random } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { shortHash } from "./copies.ts";
import { type CommandDependencies, commandStore } from "./renewal-requests.ts";
import { loadSharedSecret, readKey, Secret } from "./secret.ts";
import type { Store } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import type { HostCertificate } from "./types.ts";

export interface ImportOptions extends CommandDependencies {
	/** The paths to search for the balancers' key file. */
	readonly keyFiles: readonly string[];
	/** If true, nothing is written; the import only checks that a key file can be used. */
	readonly dry: boolean;
}

/**
 * Encrypts imported certificates and writes them to the KV store for all balancers. They do not fit into one
 * transaction, so they are written one by one, and take effect together when the list of their IDs is written. If that
 * fails, they are deleted again. Errors: `ROUTES_SECRET`, `CERTIFICATE_STORE`, or any error from the client.
 */
export async function storeImport(certificates: readonly HostCertificate[], options: ImportOptions): Promise<void> {
	const { client, random, keyFiles, dry } = options;
	const { imports, secretCheck } = storeKeys;
	const store = commandStore(options);
	/** An update without changes just rereads these keys. */

	const refresh = () => store.update([secretCheck, imports], () => undefined);
	await refresh();
	const keyFile = await chooseKeyFile(keyFiles, store, random);
	if (dry) return;

	const secret = await loadSecret(keyFile, store, random);
	const written: Record<string, number> = {};
	try {
		for (const { pem, notAfterMs } of certificates) {
			const key = storeKeys.imported(shortHash(pem));
			await client.kv.put(key, secret.seal(pem, key));
			written[shortHash(pem)] = notAfterMs;
		}
		await store.update([imports], () => ({ [imports]: { ...store.get(imports), ...written } }));
	} catch (error) {
		try {
			// Roll back, but keep the certificates that are on the list: it may have been written even though the response
			// was lost.
			await refresh();
			const unlisted = Object.keys(written).filter((id) => store.get(imports)?.[id] === undefined);
			for (const id of unlisted) await client.kv.delete(storeKeys.imported(id));
		} catch (cause) {
			const advice = `unused keys may remain under ${storeKeys.imported("")}; run the import again`;
			throw new DiscoError("CERTIFICATE_STORE", `${errorMessage(error)}; ${advice}`, { cause });
		}
		throw error;
	}
}

/**
 * Returns the first of these paths that holds the balancers' secret. If no secret exists yet, it may return a path at
 * which to create one.
 */
async function chooseKeyFile(paths: readonly string[], store: Store, random: Random): Promise<string> {
	const isStoreEmpty = store.get(storeKeys.secretCheck) === undefined;
	const reasons: string[] = [];

	for (const path of paths.filter((each) => existsSync(each))) {
		try {
			const key = await readKey(path);
			if (key !== undefined && (isStoreEmpty || new Secret(key, random).matchesStore(store))) return path;
			reasons.push(`${path} contains a different secret from the one that the balancers use`);
		} catch (error) {
			reasons.push(errorMessage(error));
		}
	}

	// The balancer in the disco-all image does not create its key file until it has a route, so the import may have to
	// create it.
	const newPath = isStoreEmpty && reasons.length === 0 ? paths.find((path) => existsSync(dirname(path))) : undefined;
	if (newPath !== undefined) return newPath;

	const reason = reasons.join("; ") || `no key file found at ${paths.join(" or ")}`;
	throw new DiscoError(
		"ROUTES_SECRET",
		`cannot seal the private keys: ${reason}; specify the balancer's routes.key with -key-file`,
	);
}

/**
 * Loads or creates the secret. If root creates the key file, the file is given to the owner of its directory, because
 * the balancer may not run as root.
 */
async function loadSecret(path: string, store: Store, random: Random): Promise<Secret> {
	const isNew = !existsSync(path);
	try {
		return await loadSharedSecret(path, store, random);
	} finally {
		if (isNew && existsSync(path) && process.getuid?.() === 0) {
			const { uid, gid } = statSync(dirname(path));
			chownSync(path, uid, gid);
		}
	}
}
