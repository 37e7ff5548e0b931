import { basename } from "node:path";
import { DiscoError } from "../../../lib/errors.ts";
import { asString } from "../../../lib/json/json-object.ts";
import type { Copies, SharedKey } from "./copies.ts";
import type { Secret } from "./secret.ts";
import type { Changes, Records } from "./store.ts";

export interface KeySharing {
	readonly records: Records;
	readonly secret: Secret;
	readonly copies: Copies<SharedKey>;
}

export interface KeyKind {
	readonly key: string;
	/** An additional KV key under which the public part is published. */
	readonly publishedAt?: string;
	create(): SharedKey;
	isExpired?(publicPart: string): boolean;
}

/**
 * Returns a key that all balancers share. The first balancer that needs it creates it. If the agent has lost it, it is
 * restored from the copy on disk, so that clients do not have to trust a new CA. Error: `CERTIFICATE_STORE`.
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

/** Returns the writes that store a key. `fields` are added to its record. */
export function sharedKeyChanges(
	{ key, publishedAt }: KeyKind,
	{ publicPart, privateKey }: SharedKey,
	secret: Secret,
	fields: object = {},
): Changes {
	return {
		[key]: { ...fields, publicPart, sealed: secret.seal(privateKey, key + publicPart) },
		...(publishedAt === undefined ? {} : { [publishedAt]: publicPart }),
	};
}
