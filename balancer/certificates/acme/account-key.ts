import { createHash, createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";
import { asList, asString, type JsonObject } from "../../../lib/json/json-object.ts";
import { privateKeyText } from "../pair.ts";
import type { Secret } from "../secret.ts";
import type { KeyKind } from "../shared-key.ts";
import { storeKeys } from "../store-keys.ts";

/**
 * Describes how the key of the ACME account is stored and created. Its `publicPart` is the key's thumbprint (RFC 7638).
 */
export const accountKind: KeyKind = {
	key: storeKeys.account,
	create() {
		const key = generateEcKey();
		const publicPart = createHash("sha256")
			.update(JSON.stringify(publicJwk(key)))
			.digest("base64url");
		return { publicPart, privateKey: privateKeyText(key) };
	},
};

/** Decrypts the account's previous keys, which `disco cluster rotate routes` has replaced, newest first. */
export function retiredAccountKeys(account: JsonObject | undefined, secret: Pick<Secret, "open">): readonly string[] {
	return asList(account?.["retired"]).flatMap((sealed) => secret.open(asString(sealed), storeKeys.account) ?? []);
}

export function generateEcKey(): KeyObject {
	return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
}

/** Returns the public key as a JWK, with its fields in the order that the thumbprint requires. */
export function publicJwk(key: KeyObject): object {
	// Take the coordinates from the last 64 bytes of the DER form, because Node 20 can deadlock when it exports a new key
	// as JWK.
	const point = createPublicKey(key).export({ type: "spki", format: "der" }).subarray(-64);
	return { crv: "P-256", kty: "EC", x: point.toString("base64url", 0, 32), y: point.toString("base64url", 32) };
}
