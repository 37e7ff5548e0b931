import { createHash, timingSafeEqual } from "node:crypto";
import { DiscoError } from "../../../lib/errors.ts";

/** Admits a new agent or datacenter to a cluster, and lets the newcomer recognize that cluster. */
export interface JoinToken {
	readonly kind: "server" | "client" | "datacenter";
	/** 4 bytes in hexadecimal. The ID is not secret and appears in token lists. */
	readonly id: string;
	/** 16 bytes. */
	readonly secret: Uint8Array;
	/** SHA-256 of the public key of the cluster's CA. */
	readonly authorityHash: Uint8Array;
	/** The datacenter of the servers that accept the token. */
	readonly datacenter: string;
	/** The datacenter that the token creates. Present only if `kind` is `datacenter`. */
	readonly newDatacenter?: string;
	readonly domain: string;
	/** The RPC addresses (`host:port`) of some servers. */
	readonly servers: readonly string[];
}

/** Secret scanners recognize tokens by this prefix. */
const prefix = "disco-join-1-";
/** The position in this list is the kind's encoding, so the order must not change. */
const kinds = ["server", "client", "datacenter"] as const;
/** Sizes of the binary fields in bytes. */
const sizes = { id: 4, secret: 16, hash: 32, checksum: 4 };
const fixedBytes = 1 + sizes.id + sizes.secret + sizes.hash;
/** Maximum length of a token. It leaves room for three addresses of 100 characters. */
const lengthMax = 1_000;

/**
 * Encodes a token as `disco-join-1-` followed by these fields in base64url: the kind (1 byte), ID, secret, CA hash, a
 * list of strings, and a checksum. The strings are separated by newlines: datacenter, domain, the new datacenter (only
 * in a datacenter token), and the server addresses.
 */
export function encodeJoinToken(token: JoinToken): string {
	const { kind, id, secret, authorityHash, datacenter, newDatacenter = "", domain, servers } = token;
	const names = kind === "datacenter" ? [datacenter, domain, newDatacenter] : [datacenter, domain];
	const body = Buffer.concat([
		Buffer.of(kinds.indexOf(kind)),
		Buffer.from(id, "hex"),
		secret,
		authorityHash,
		Buffer.from([...names, ...servers].join("\n")),
	]);
	return prefix + Buffer.concat([body, checksum(body)]).toString("base64url");
}

/** Decodes a token. Fails with `JOIN_TOKEN_INVALID` and a message that explains what is wrong. */
export function decodeJoinToken(text: string): JoinToken {
	const trimmed = text.trim();
	if (!trimmed.startsWith("disco-join-"))
		throw invalidTokenError("it does not begin with disco-join-; paste the whole token that a server printed");
	if (!trimmed.startsWith(prefix))
		throw invalidTokenError("a newer version of disco created it; upgrade disco on this machine");

	const encoded = trimmed.slice(prefix.length);
	if (trimmed.length > lengthMax || !/^[\w-]+$/.test(encoded))
		throw invalidTokenError(
			"it contains characters other than letters, digits, hyphens and underscores; copy it again",
		);

	const bytes = Buffer.from(encoded, "base64url");
	const body = bytes.subarray(0, -sizes.checksum);
	if (body.length < fixedBytes || !timingSafeEqual(bytes.subarray(-sizes.checksum), checksum(body)))
		throw invalidTokenError("it is incomplete or was changed; copy it again");

	const readField = (start: number, size: number) => body.subarray(start, start + size);
	const kind = kinds[body[0] ?? 0];
	if (kind === undefined) throw invalidTokenError("a newer version of disco created it; upgrade disco on this machine");

	const [datacenter = "", domain = "", ...others] = body.subarray(fixedBytes).toString().split("\n");
	const [newDatacenter = "", ...servers] = kind === "datacenter" ? others : ["", ...others];

	return {
		kind,
		id: readField(1, sizes.id).toString("hex"),
		secret: readField(1 + sizes.id, sizes.secret),
		authorityHash: readField(1 + sizes.id + sizes.secret, sizes.hash),
		datacenter,
		...(kind === "datacenter" ? { newDatacenter } : {}),
		domain,
		servers,
	};
}

function checksum(body: Uint8Array): Uint8Array {
	return createHash("sha256").update(body).digest().subarray(0, sizes.checksum);
}

function invalidTokenError(reason: string): DiscoError {
	return new DiscoError("JOIN_TOKEN_INVALID", `this is not a valid join token: ${reason}`);
}
