import { createHash } from "node:crypto";
import { unsealWithPrivateKey } from "./seal.ts";
import type { SignerAccess } from "./signer.ts";

/** Returns an ID for `Identity.routesKey` that does not reveal the key. */
export function routesKeyId(key: string): string {
	return createHash("sha256").update(`disco routes key ${key}`).digest("hex");
}

/**
 * Decrypts this server's copy of a rotated routes key. Returns undefined if the key was never rotated, or if this
 * server has no copy because it joined after the rotation.
 */
export function unsealRoutesKey(
	rotated: { readonly sealed: Readonly<Record<string, string>> } | undefined,
	{ nodeId, privateKey }: SignerAccess,
): string | undefined {
	const sealed = rotated?.sealed[nodeId];
	return sealed === undefined ? undefined : unsealWithPrivateKey(sealed, privateKey);
}
