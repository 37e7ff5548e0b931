import { basename } from "node:path";
import { inSlices } from "../../../lib/async/in-slices.ts";
import type { Steps } from "../../../lib/async/steps.ts";
import type { Copies, SharedKey } from "./copies.ts";
import type { LocalCa } from "./local-ca.ts";
import { ensureSharedKey, type KeySharing } from "./shared-key.ts";
import type { Finding, Source } from "./source.ts";
import { storeKeys } from "./store-keys.ts";
import type { CertificateDependencies, HostCertificate } from "./types.ts";

/**
 * Maximum number of certificates signed synchronously in one turn of the event loop. The rest are signed in time
 * slices, so that a thousand new hosts do not block the loop.
 */
const immediateMax = 50;

/** Provides certificates from disco's local CA. */
export class LocalSource implements Source {
	readonly #keys: Copies<SharedKey>;
	readonly #deps: CertificateDependencies;
	readonly #hosts = new Map<string, HostCertificate | undefined>();
	/** Hosts whose certificate was issued by a previous CA. */
	readonly #outdated = new Set<string>();
	#ca: LocalCa | undefined;
	#immediateCount = 0;

	constructor(keys: Copies<SharedKey>, deps: CertificateDependencies) {
		this.#keys = keys;
		this.#deps = deps;
	}

	/** Loads the CA from disk, if it exists. */
	async load(): Promise<void> {
		const key = this.#keys.get(basename(storeKeys.localAuthority));
		if (key === undefined || key.publicPart === this.#ca?.certificate) return;

		const { LocalCa } = await import("./local-ca.ts");
		this.#ca = new LocalCa(key);
		for (const host of this.#hosts.keys()) this.#outdated.add(host);
	}

	take(host: string, nowMs: number): Finding {
		if (!this.#hosts.has(host)) {
			if (this.#immediateCount++ === 0)
				this.#deps.clock.after(0, () => {
					this.#immediateCount = 0;
				});
			this.#hosts.set(host, this.#immediateCount <= immediateMax ? this.#ca?.issue(host, nowMs) : undefined);
		}

		const certificate = this.#hosts.get(host);
		return certificate === undefined ? { problem: "waiting for disco's local CA" } : { certificate };
	}

	drop(host: string): void {
		this.#hosts.delete(host);
		this.#outdated.delete(host);
	}

	async work(sharing: KeySharing | undefined): Promise<void> {
		if (this.#hosts.size === 0) return;
		await inSlices(this.#issue(), this.#deps.clock);

		if (sharing === undefined) return;
		const { localCaKind } = await import("./local-ca.ts");
		await ensureSharedKey(localCaKind(this.#deps.clock), sharing);
		await this.load();
		await inSlices(this.#issue(), this.#deps.clock);
	}

	*#issue(): Steps<void> {
		const ca = this.#ca;
		if (ca === undefined) return;

		const nowMs = this.#deps.clock.nowMs();
		for (const [host, certificate] of this.#hosts) {
			if (!this.#outdated.delete(host) && certificate !== undefined && !ca.isDue(certificate, nowMs)) continue;
			this.#hosts.set(host, ca.issue(host, nowMs));
			yield;
		}
	}
}
