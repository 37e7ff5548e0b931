import { basename } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import { asString } from "../../lib/json/json-object.ts";
import type { LocalCopies, SharedKey } from "./copies.ts";
import type { Secret } from "./secret.ts";
import type { RecordChanges, SharedRecords } from "./store.ts";

/** Everything that is needed to read and write the private keys that all balancers share. */
export interface KeySharing {
	readonly records: SharedRecords;
	readonly secret: Secret;
	/** This balancer's decrypted copies on disk. */
	readonly copies: LocalCopies<SharedKey>;
}

/** Describes one of the shared private keys: that of the local CA, or that of the ACME account. */
export interface KeyKind {
	/** The KV key under which it is stored. */
	readonly key: string;
	/** An additional KV key under which only the public part (the certificate) is published. */
	readonly publishedAt?: string;
	create(): SharedKey;
	isExpired?(publicPart: string): boolean;
}

/**
 * Returns a private key that all balancers share, and creates it if this is the first balancer to need it. If the agent
 * has lost its data, the key is restored from this balancer's copy on disk, so that clients do not have to trust a new
 * CA. Error: `CERTIFICATE_STORE`.
 */
export async function ensureSharedKey(kind: KeyKind, { records, secret, copies }: KeySharing): Promise<SharedKey> {
	const { key } = kind;
	const copy = copies.get(basename(key));
	const storedPublicPart = () => asString(records.get(key)?.["publicPart"]);
	const isUsable = (publicPart: string | undefined) =>
		publicPart !== undefined && kind.isExpired?.(publicPart) !== true;

	if (!isUsable(storedPublicPart())) {
		const replacement = copy !== undefined && isUsable(copy.publicPart) ? copy : kind.create();
		const changes = sharedKeyChanges(kind, replacement, secret);
		// `update` rereads the record, so check again in case another balancer has just stored a key.
		await records.update([key], () => (isUsable(storedPublicPart()) ? undefined : changes));
	}

	const publicPart = storedPublicPart() ?? "";
	if (copy?.publicPart === publicPart) return copy;

	const privateKey = secret.open(asString(records.get(key)?.["sealed"]), key + publicPart);
	if (privateKey === undefined) throw new DiscoError("CERTIFICATE_STORE", `the key ${key} is damaged; delete it`);
	const opened = { publicPart, privateKey };
	await copies.set(basename(key), opened);
	return opened;
}

/** Returns the KV writes that store a shared key, with its private part encrypted. `fields` are added to its record. */
export function sharedKeyChanges(
	{ key, publishedAt }: KeyKind,
	{ publicPart, privateKey }: SharedKey,
	secret: Secret,
	fields: object = {},
): RecordChanges {
	return {
		[key]: { ...fields, publicPart, sealed: secret.seal(privateKey, key + publicPart) },
		...(publishedAt === undefined ? {} : { [publishedAt]: publicPart }),
	};
}
