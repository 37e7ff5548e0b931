import { basename } from "node:path";
import { inSlices } from "../../lib/async/in-slices.ts";
import type { Steps } from "../../lib/async/steps.ts";
import type { LocalCopies, SharedKey } from "./copies.ts";
import type { LocalCa } from "./local-ca.ts";
import { ensureSharedKey, type KeySharing } from "./shared-key.ts";
import type { CertificateLookup, CertificateSource } from "./source.ts";
import { storeKeys } from "./store-keys.ts";
import type { CertificateDependencies, HostCertificate } from "./types.ts";

/**
 * The most certificates that `acquire` signs synchronously in one iteration of the event loop. The background work
 * signs the rest in time slices, so that a thousand new hosts do not block the loop.
 */
const immediateMax = 50;

/** Provides certificates from disco's local CA. */
export class LocalSource implements CertificateSource {
	readonly #keys: LocalCopies<SharedKey>;
	readonly #deps: CertificateDependencies;
	/** The certificate of each acquired host; undefined until one has been issued. */
	readonly #hosts = new Map<string, HostCertificate | undefined>();
	/** Hosts whose certificate was issued by a previous CA. */
	readonly #outdated = new Set<string>();
	#ca: LocalCa | undefined;
	#immediateCount = 0;

	constructor(keys: LocalCopies<SharedKey>, deps: CertificateDependencies) {
		this.#keys = keys;
		this.#deps = deps;
	}

	/** Loads the CA from this balancer's copy of its key, unless no copy exists or that CA is already loaded. */
	async load(): Promise<void> {
		const key = this.#keys.get(basename(storeKeys.localAuthority));
		if (key === undefined || key.publicPart === this.#ca?.certificate) return;

		const { LocalCa } = await import("./local-ca.ts");
		this.#ca = new LocalCa(key);
		for (const host of this.#hosts.keys()) this.#outdated.add(host);
	}

	acquire(host: string, nowMs: number): CertificateLookup {
		if (!this.#hosts.has(host)) {
			// The first new host in this iteration of the event loop schedules the reset of the counter.
			if (this.#immediateCount === 0)
				this.#deps.clock.after(0, () => {
					this.#immediateCount = 0;
				});
			this.#immediateCount++;

			const maySignNow = this.#immediateCount <= immediateMax;
			this.#hosts.set(host, maySignNow ? this.#ca?.issue(host, nowMs) : undefined);
		}

		const certificate = this.#hosts.get(host);
		return certificate === undefined ? { problem: "waiting for disco's local CA" } : { certificate };
	}

	release(host: string): void {
		this.#hosts.delete(host);
		this.#outdated.delete(host);
	}

	async work(sharing: KeySharing | undefined): Promise<void> {
		if (this.#hosts.size === 0) return;

		// Issue with the CA that is already loaded, which works even while the agent is down.
		await inSlices(this.#issueDue(), this.#deps.clock);

		// Then create or fetch the shared CA. If it differs from the loaded one, all certificates are issued again.
		if (sharing === undefined) return;
		const { localCaKind } = await import("./local-ca.ts");
		await ensureSharedKey(localCaKind(this.#deps.clock), sharing);
		await this.load();
		await inSlices(this.#issueDue(), this.#deps.clock);
	}

	// Issues a certificate for each host whose certificate is missing, due for renewal, or from a previous CA.
	*#issueDue(): Steps<void> {
		const ca = this.#ca;
		if (ca === undefined) return;

		const nowMs = this.#deps.clock.nowMs();
		for (const [host, certificate] of this.#hosts) {
			const isFromPreviousCa = this.#outdated.delete(host);
			const needsCertificate = isFromPreviousCa || certificate === undefined || ca.isDue(certificate, nowMs);
			if (!needsCertificate) continue;

			this.#hosts.set(host, ca.issue(host, nowMs));
			yield;
		}
	}
}
