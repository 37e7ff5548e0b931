import { createHash } from "node:crypto";
import { unsealOwn } from "./seal.ts";
import type { SignerAccess } from "./signer.ts";

/** An agent lists this in `FollowReport.trusts` if it can fetch a new routes key. Servers up to 0.4.0 would refuse an additional field. */
export const routesKeyAbility = "routes-key";

/** Returns a name for `Identity.routesKey` that does not reveal it. */
export function routesKeyId(key: string): string {
	return createHash("sha256").update(`disco routes key ${key}`).digest("hex");
}

/** Returns a rotated routes key from a server's own sealed copy; undefined if it has none, because it joined later. */
export function unsealRoutesKey(
	rotated: { readonly sealed: Readonly<Record<string, string>> } | undefined,
	{ nodeId, privateKey }: SignerAccess,
): string | undefined {
	const sealed = rotated?.sealed[nodeId];
	return sealed === undefined ? undefined : unsealOwn(sealed, privateKey);
}
