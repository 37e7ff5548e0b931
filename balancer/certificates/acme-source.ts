import { isIP } from "node:net";
import { orderingText } from "../../protocol/routes/incidents.ts";
import { acmeDirectories } from "../settings/index.ts";
import type { Orderer, orderProblem } from "./acme/index.ts";
import { type LocalCopies, type OrderedCertificate, shortHash } from "./copies.ts";
import type { ImportedCertificates } from "./imported.ts";
import { isNewerThan, parseHostRecord, parseOrderLimits } from "./order-records.ts";
import type { KeySharing } from "./shared-key.ts";
import type { CertificateLookup, CertificateSource } from "./source.ts";
import type { Store } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import { coveringDomainSubjects, domainSubject, namesIn } from "./subjects.ts";
import type { CertificateDependencies, CertificateSettings } from "./types.ts";

export interface AcmeDependencies {
	readonly settings: CertificateSettings["acme"];
	readonly store: Store;
	/** This balancer's local copies of the ordered certificates, by subject. */
	readonly copies: LocalCopies<OrderedCertificate>;
	/** Certificates that were imported from another proxy. They are used until they are due for renewal. */
	readonly imported: ImportedCertificates;
	readonly runtime: CertificateDependencies;
}

/** The names that belong to a host. They are kept, because thousands of hosts are looked up at every poll. */
interface RequestedHost {
	readonly subject: string;
	/** The subjects whose certificates may cover the host, best first. */
	readonly candidates: readonly string[];
	/** The KV key of the subject's record. */
	readonly key: string;
}

const stagingCaHash = shortHash(acmeDirectories.staging);

/**
 * Provides certificates from an ACME CA. It fetches the certificates that any balancer has ordered from the KV store,
 * and takes part in ordering new ones.
 *
 * A subject is what one certificate is ordered for: a host, a wildcard, or a domain together with its wildcard
 * (`example.com,*.example.com`).
 */
export class AcmeSource implements CertificateSource {
	readonly #deps: AcmeDependencies;
	/** A hash of the CA's directory URL, which identifies the CA in KV keys and in a certificate's `authority` field. */
	readonly #caHash: string;
	readonly #limitsKey: string;
	/**
	 * The subjects from `-acme-wildcards`. They are ordered even without a route, so that the first host in such a domain
	 * does not have to wait for its certificate.
	 */
	readonly #domainSubjects: ReadonlySet<string>;
	/** The hosts that were passed to `acquire` and have not been released. */
	readonly #requestedHosts = new Map<string, RequestedHost>();
	/** The subjects to order certificates for. */
	readonly #subjects = new Set<string>();
	/** The hosts that were given to services, each with the time at which it was last added. */
	#domains: ReadonlyMap<string, number> = new Map();
	/** For each host whose stored certificate cannot be decrypted, the ID of that certificate. */
	readonly #damaged = new Map<string, string>();
	#ordering: { readonly orderer: Orderer; readonly sharing: KeySharing } | undefined;
	/**
	 * Explains why a certificate has not been issued. The function is loaded lazily with the orderer, because it needs
	 * the large Public Suffix List.
	 */
	#orderProblem: typeof orderProblem | undefined;

	constructor(deps: AcmeDependencies) {
		this.#deps = deps;
		this.#caHash = shortHash(deps.settings?.directory ?? "");
		this.#limitsKey = storeKeys.limits(this.#caHash);
		this.#domainSubjects = new Set(deps.settings?.wildcards?.map(domainSubject));
	}

	acquire(host: string, nowMs: number): CertificateLookup {
		const { store } = this.#deps;
		const { subject, candidates, key } = this.#requestedHosts.get(host) ?? this.#request(host);
		const certificate = this.#bestCertificate(host, subject, candidates, nowMs);

		if (this.#isCoveredByImport(subject, nowMs)) {
			this.#subjects.delete(subject);
			return { certificate };
		}

		const obstacle = this.#findOrderObstacle(subject);
		if (obstacle !== undefined) return { certificate, problem: obstacle };
		this.#subjects.add(subject);

		const record = parseHostRecord(store.get(key));
		if (record.certificate !== undefined && this.#damaged.get(subject) === record.certificate.id) {
			return { certificate, problem: `the stored certificate is missing or damaged; delete the key ${key}` };
		}

		const limits = parseOrderLimits(store.get(this.#limitsKey));
		const problem = this.#orderProblem?.({ host: subject, record, limits }, nowMs, this.#ordering?.orderer.problem);
		const isUnchecked = this.#domains.has(subject) && record.failedMs === undefined && record.certificate === undefined;
		const progress = isUnchecked ? "its DNS is being checked" : orderingText;
		return {
			certificate,
			problem: problem ?? (certificate === undefined ? progress : undefined),
		};
	}

	#request(host: string): RequestedHost {
		// A host in a domain from `-acme-wildcards` shares that domain's certificate.
		const covering = coveringDomainSubjects(host);
		const subject = covering.find((each) => this.#domainSubjects.has(each)) ?? host;

		const requested = { subject, candidates: [subject, host, ...covering], key: storeKeys.host(subject, this.#caHash) };
		this.#requestedHosts.set(host, requested);
		return requested;
	}

	/** Sets the hosts that were given to services. Returns whether anything has changed. */
	setDomains(domains: ReadonlyMap<string, number>): boolean {
		const previous = this.#domains;
		this.#domains = domains;
		return domains.size !== previous.size || [...domains].some(([host, atMs]) => previous.get(host) !== atMs);
	}

	release(host: string): void {
		this.#requestedHosts.delete(host);
		this.#subjects.delete(host);
		this.#damaged.delete(host);
	}

	async work(sharing: KeySharing | undefined): Promise<void> {
		const { settings, copies, imported, runtime } = this.#deps;

		// Delete expired copies that no host needs any more.
		for (const [host, { notAfterMs }] of copies.entries()) {
			const isExpired = notAfterMs <= runtime.clock.nowMs();
			const isNeeded = this.#requestedHosts.has(host) || this.#domainSubjects.has(host);
			if (isExpired && !isNeeded) await copies.set(host, undefined);
		}

		// The orderer uses the shared secret, so stop it if that has changed. It is restarted below.
		if (this.#ordering?.sharing !== sharing) await this.close();
		if (sharing === undefined) return;

		// If the imported certificates have changed, decide again which hosts need an order.
		const haveImportsChanged = await imported.update(sharing.secret, runtime.clock.nowMs());
		if (haveImportsChanged) for (const host of this.#requestedHosts.keys()) this.acquire(host, runtime.clock.nowMs());
		if (settings === undefined) return;

		this.#updateDomainSubjects();

		// Load the orderer only if it has work. That includes other balancers' orders, which are visible in the KV store.
		if (this.#ordering === undefined && this.#hasOrderingWork()) {
			const { startOrderer, orderProblem } = await import("./acme/index.ts");
			this.#orderProblem = orderProblem;
			const orderingDependencies = {
				settings,
				sharing,
				runtime,
				copies,
				authority: this.#caHash,
				hosts: this.#subjects,
				addedAtMs: (host: string) => this.#domains.get(host),
			};
			this.#ordering = { sharing, orderer: startOrderer(orderingDependencies) };
		}
		this.#ordering?.orderer.wake();

		for (const host of this.#subjects) if (this.#needsFetch(host)) await this.#fetch(host, sharing);
	}

	async close(): Promise<void> {
		const ordering = this.#ordering;
		this.#ordering = undefined;
		// A different secret may be able to decrypt the damaged certificates.
		this.#damaged.clear();
		await ordering?.orderer.close();
	}

	/** Marks each subject from `-acme-wildcards` for ordering, unless imported certificates still cover it. */
	#updateDomainSubjects(): void {
		const { runtime } = this.#deps;
		for (const subject of this.#domainSubjects) {
			if (this.#isCoveredByImport(subject, runtime.clock.nowMs())) this.#subjects.delete(subject);
			else this.#subjects.add(subject);
		}
	}

	#hasOrderingWork(): boolean {
		const isOrderKey = (key: string) => key.startsWith(storeKeys.hosts) || key.startsWith(storeKeys.challenges);
		return this.#subjects.size > 0 || [...this.#deps.store.keys()].some(isOrderKey);
	}

	/**
	 * Chooses the certificate to serve for a host. In order of preference, that is the subject's own certificate, the
	 * longest-lasting other one that covers the host (imported, or ordered with previous options), and finally one from
	 * the staging CA, which browsers do not trust. An expired certificate is returned only if all of them have expired.
	 */
	#bestCertificate(host: string, subject: string, subjects: readonly string[], nowMs: number) {
		const { copies, imported } = this.#deps;
		if (!subjects.some((each) => copies.get(each) !== undefined)) return imported.find(host);

		const ordered = subjects.flatMap((each) => copies.get(each) ?? []);
		const trusted = ordered.filter(({ authority }) => authority !== stagingCaHash);
		const byExpiry = [...trusted, imported.find(host) ?? []].flat().sort((a, b) => b.notAfterMs - a.notAfterMs);

		const forSubject = trusted.filter((each) => each === copies.get(subject));
		const candidates = [...forSubject, ...byExpiry, ...ordered];
		return candidates.find(({ notAfterMs }) => nowMs < notAfterMs) ?? candidates[0];
	}

	/**
	 * Returns whether a subject needs no order yet, because imported certificates cover it and are not due for renewal.
	 * Once a certificate has been ordered for the subject, this is always false.
	 */
	#isCoveredByImport(subject: string, nowMs: number): boolean {
		const { copies, imported, store } = this.#deps;
		// This record lists the names whose imported certificates must be replaced now; `*` stands for all names.
		const replaceNow = store.get(storeKeys.dueImports) ?? {};
		if (replaceNow["*"] === true) return false;

		const isFresh = (name: string) => replaceNow[name] !== true && nowMs < (imported.find(name)?.renewAtMs ?? 0);
		return namesIn(subject).every(isFresh) && copies.get(subject) === undefined;
	}

	/** Returns the reason why no certificate can be ordered for a host, if there is one. */
	#findOrderObstacle(host: string): string | undefined {
		const { settings } = this.#deps;
		const useFileAdvice = "put a certificate in the -certificates directory";
		if (isIP(host) !== 0 || host.includes("_"))
			return `certificates cannot be ordered for IP addresses or for names that contain _; ${useFileAdvice}`;
		if (settings === undefined)
			return `cannot order a certificate without -acme-email; set that option, or ${useFileAdvice}`;
		if (host.startsWith("*") && (settings.dnsProvider ?? settings.dnsCommand) === undefined)
			return `a wildcard needs -acme-dns-command or -dns-provider; set one, or ${useFileAdvice}`;
		return undefined;
	}

	#storedCertificate(host: string) {
		const requested = this.#requestedHosts.get(host);
		const key = requested?.subject === host ? requested.key : storeKeys.host(host, this.#caHash);
		return parseHostRecord(this.#deps.store.get(key)).certificate;
	}

	/** Returns whether the KV store has a certificate for the host that should replace the local copy. */
	#needsFetch(host: string): boolean {
		const stored = this.#storedCertificate(host);
		const copy = this.#deps.copies.get(host);
		if (stored === undefined || stored.id === copy?.id || stored.id === this.#damaged.get(host)) return false;

		// After a switch back to a CA that was last used long ago, its stored certificate may have expired. Do not replace
		// a valid copy with it.
		const nowMs = this.#deps.runtime.clock.nowMs();
		if (stored.notAfterMs <= nowMs && nowMs < (copy?.notAfterMs ?? 0)) return false;
		return !isNewerThan(copy, stored, this.#caHash);
	}

	async #fetch(host: string, { secret }: KeySharing): Promise<void> {
		const { store, copies } = this.#deps;
		const stored = this.#storedCertificate(host);
		if (stored === undefined) return;

		const { id, notBeforeMs, notAfterMs } = stored;
		const key = storeKeys.certificate(host, this.#caHash);
		const pem = secret.open(await store.fetchText(key), key);
		// The ID may also differ because the certificate was renewed just now. In that case, a record with the new ID
		// follows shortly and causes another fetch.
		if (pem === undefined || shortHash(pem) !== id) this.#damaged.set(host, id);
		else
			await copies.set(host, {
				source: "acme",
				pem,
				names: namesIn(host),
				id,
				authority: this.#caHash,
				notBeforeMs,
				notAfterMs,
			});
	}
}
