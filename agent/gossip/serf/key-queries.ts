import { isKeyReference } from "../../../lib/crypto/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { decode, encode } from "../../../lib/msgpack/index.ts";
import type { Keyring } from "../wire/keyring.ts";
import { type KeyResponse, keyRequest, keyResponse, serfType } from "../wire/serf-messages.ts";

export type KeyOperation = "install-key" | "use-key" | "remove-key" | "list-keys";

/** Name prefix of Serf's internal queries. */
export const internalPrefix = "_serf_";

export function isKeyOperation(name: string): name is KeyOperation {
	return name === "install-key" || name === "use-key" || name === "remove-key" || name === "list-keys";
}

/** Encodes the payload of a key query. */
export function encodeKeyRequest(key: Uint8Array): Uint8Array {
	return encode(keyRequest, { Key: key }, serfType.keyRequest);
}

function decodeKeyResponse(payload: Uint8Array): KeyResponse {
	return decode(keyResponse, payload, 1);
}

/** The combined responses of all members to a key query. Keys are in base64. */
export interface KeyReport {
	readonly memberCount: number;
	readonly responseCount: number;
	/** Member name -> its error or informational message. */
	readonly messages: ReadonlyMap<string, string>;
	readonly errorCount: number;
	/** Key -> number of members that have it. */
	readonly keys: ReadonlyMap<string, number>;
	/** Key -> number of members that encrypt with it. */
	readonly primaryKeys: ReadonlyMap<string, number>;
}

/**
 * Executes a key query and returns the encoded response. A key list is truncated to fit into `sizeBytesMax`. The error
 * messages match Serf's.
 */
export async function handleKeyQuery(
	operation: KeyOperation,
	payload: Uint8Array,
	deps: {
		readonly keyring: Keyring | undefined;
		/**
		 * Resolves a key reference (an identifier that does not reveal the key) through a source that only trusted members
		 * can access. References exist because a member that was removed but is still running receives every query, so a
		 * new key must not be sent in one.
		 */
		readonly fetchKey: ((reference: Uint8Array) => Promise<Uint8Array>) | undefined;
		/** Stores the keys for the next start. Fails if they cannot be stored. */
		readonly save: () => Promise<void>;
		readonly sizeBytesMax: number;
	},
): Promise<Uint8Array> {
	const { keyring } = deps;
	const failure = (text: string) => encodeResponse({ Result: false, Message: text, Keys: null, PrimaryKey: "" });

	if (operation === "list-keys") {
		if (keyring === undefined) return failure("Keyring is empty (encryption not enabled)");
		return listKeys(keyring, deps.sizeBytesMax);
	}

	if (keyring === undefined) return failure("No keyring to modify (encryption not enabled)");
	try {
		const { Key } = decode(keyRequest, payload, 1);
		// The request holds either a key or a reference. A reference to an installed key is resolved locally.
		const keyOrReference = Key ?? new Uint8Array();
		const installedKey = isKeyReference(keyOrReference) ? keyring.findByReference(keyOrReference) : undefined;
		const key = installedKey ?? keyOrReference;

		if (operation === "install-key" && isKeyReference(key))
			keyring.installSecret(await fetchReferencedKey(key, deps.fetchKey));
		else if (operation === "install-key") keyring.install(key);
		else if (operation === "use-key") keyring.use(key);
		else keyring.remove(key);

		await deps.save();
		return encodeResponse({ Result: true, Message: "", Keys: null, PrimaryKey: "" });
	} catch (error) {
		return failure(errorMessage(error));
	}
}

async function fetchReferencedKey(
	reference: Uint8Array,
	fetchKey: ((reference: Uint8Array) => Promise<Uint8Array>) | undefined,
): Promise<Uint8Array> {
	if (fetchKey === undefined)
		throw new DiscoError("GOSSIP_KEY_UNKNOWN", "this agent has no server to fetch the key from");
	return fetchKey(reference);
}

/** Encodes the list of keys. Drops keys from the end until the response fits into `sizeBytesMax`. */
function listKeys(keyring: Keyring, sizeBytesMax: number): Uint8Array {
	const keys = keyring.listedKeys.map(base64);
	const PrimaryKey = base64(keyring.primary);

	for (let count = keys.length; ; count--) {
		const truncatedMessage = `truncated key list response, showing first ${count} of ${keys.length} keys`;
		const Message = count === keys.length ? "" : truncatedMessage;
		const encoded = encodeResponse({ Result: true, Message, Keys: keys.slice(0, count), PrimaryKey });
		if (encoded.length <= sizeBytesMax || count === 0) return encoded;
	}
}

/** Combines the responses of all members into one report. */
export function buildKeyReport(
	memberCount: number,
	replies: readonly { readonly from: string; readonly payload: Uint8Array }[],
): KeyReport {
	const messages = new Map<string, string>();
	const keys = new Map<string, number>();
	const primaryKeys = new Map<string, number>();
	let errorCount = 0;

	for (const { from, payload } of replies) {
		const response = tryDecode(payload);
		if (response === undefined || !response.Result) errorCount++;
		const message = response === undefined ? "malformed response" : response.Message;
		if (message !== "") messages.set(from, message);

		for (const key of response?.Keys ?? []) keys.set(key, (keys.get(key) ?? 0) + 1);
		const primary = response?.PrimaryKey ?? "";
		if (primary !== "") primaryKeys.set(primary, (primaryKeys.get(primary) ?? 0) + 1);
	}

	return { memberCount, responseCount: replies.length, messages, errorCount, keys, primaryKeys };
}

function tryDecode(payload: Uint8Array): KeyResponse | undefined {
	try {
		return payload[0] === serfType.keyResponse ? decodeKeyResponse(payload) : undefined;
	} catch {
		return undefined;
	}
}

function encodeResponse(response: KeyResponse): Uint8Array {
	return encode(keyResponse, response, serfType.keyResponse);
}

function base64(key: Uint8Array): string {
	return Buffer.from(key).toString("base64");
}
