import { DiscoError, errorCode } from "../../../lib/errors.ts";
import type { ValueKeys } from "../../endpoints/index.ts";
import type { StateStore } from "../../state/index.ts";
import { type Signer, unlockValueKeys } from "../identity/index.ts";
import type { EnrollmentSettings } from "./enrollment.ts";

type Settings = Pick<EnrollmentSettings, "signerAccess" | "storedSigner">;

/** Returns the value keys that a server can unlock. `getSettings` returns undefined unless its cluster is secure. */
export function serverValueKeys(store: StateStore, getSettings: () => Settings | undefined): ValueKeys {
	let cached: { readonly signer: Signer | undefined; readonly keys: readonly Uint8Array[] } | undefined;
	let sealing: { readonly signer: Signer; readonly key: Uint8Array } | undefined;

	return {
		forSealing() {
			const record = store.enrollment.get().value;
			if (record?.stage !== undefined && record.stage !== "enforced") throw notSecureError();
			if (sealing !== undefined && sealing.signer === record?.signer) return sealing.key;

			const settings = getSettings();
			if (settings === undefined) throw notSecureError();
			if (record === undefined)
				throw new DiscoError("NO_LEADER", "the cluster is still being created; try again", { retryable: true });

			sealing = { signer: record.signer, key: unlockValueKeys(record.signer, settings.signerAccess())[0] };
			return sealing.key;
		},

		forOpening() {
			const signer = store.enrollment.get().value?.signer;
			if (cached !== undefined && cached.signer === signer) return cached.keys;

			const settings = getSettings();
			if (settings === undefined) return [];
			// Use the identity file while the server replays an older part of its log, and at the first start after a
			// restore, when the state has no signer yet.
			cached = { signer, keys: tryUnlock(signer, settings) ?? tryUnlock(settings.storedSigner?.(), settings) ?? [] };
			return cached.keys;
		},
	};
}

function tryUnlock(signer: Signer | undefined, settings: Settings): readonly Uint8Array[] | undefined {
	try {
		return signer && unlockValueKeys(signer, settings.signerAccess());
	} catch (error) {
		if (errorCode(error) === "SEAL_BROKEN") return undefined;
		throw error;
	}
}

function notSecureError(): DiscoError {
	return new DiscoError(
		"KV_SECRET_REFUSED",
		"secret keys need a secure cluster, and this one is not; use disco-edge, create a cluster with disco cluster init, or secure this one with disco cluster secure",
	);
}
