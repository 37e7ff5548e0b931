/**
 * Value keys encrypt the secret values in the KV store. Each signer has one, which is derived from its seal key, and
 * inherits those of its predecessors. A rotation of the CA therefore rewrites no value, and keeps older backups
 * readable.
 */
import { hkdfSync } from "node:crypto";
import { seal, unseal } from "./seal.ts";
import { type Signer, type SignerAccess, unlockSealKey } from "./signer.ts";

const keyBytes = 32;

/** Returns a signer's own value key, followed by the inherited ones, newest first. Fails with `SEAL_BROKEN`. */
export function unlockValueKeys(signer: Signer, access: SignerAccess): readonly [Buffer, ...Buffer[]] {
	const sealKey = unlockSealKey(signer, access);
	const own = Buffer.from(hkdfSync("sha256", Buffer.from(sealKey, "base64"), "", "disco secret values", keyBytes));
	const inherited = signer.sealedValueKeys === undefined ? [] : unseal(signer.sealedValueKeys, sealKey).split(" ");
	return [own, ...inherited.map((key) => Buffer.from(key, "base64"))];
}

/** Returns the `sealedValueKeys` of the signer that replaces `previous`. Fails with `SEAL_BROKEN`. */
export function inheritValueKeys(previous: Signer, access: SignerAccess, nextSealKey: string): string {
	const keys = unlockValueKeys(previous, access).map((key) => key.toString("base64"));
	return seal(keys.join(" "), nextSealKey);
}
