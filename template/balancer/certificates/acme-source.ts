import { isIP } from "node:net";
import { orderingText } from "../../../lib/routes/incidents.ts";
import { acmeDirectories } from "../../config/index.ts";
import type { Orderer, orderProblem } from "./acme/index.ts";
import { type Copies, hashOf, type OrderedCertificate } from "./copies.ts";
import type { ImportedCertificates } from "./imported.ts";
import { hostRecordOf, isNewerThan, limitsOf } from "./order-records.ts";
import type { KeySharing } from "./shared-key.ts";
import type { Finding, Source } from "./source.ts";
import type { Store } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import { domainSubject, domainSubjectsOf, namesIn } from "./subjects.ts";
import type { CertificateDependencies, CertificateSettings } from "./types.ts";

export interface AcmeDependencies {
	readonly settings: CertificateSettings["acme"];
	readonly store: Store;
	readonly copies: Copies<OrderedCertificate>;
	readonly imported: ImportedCertificates;
	readonly world: CertificateDependencies;
}

const staging = hashOf(acmeDirectories.staging);

/** The certificates of an ACME authority: fetches those that any balancer has ordered, and takes part in ordering. */
export class AcmeSource implements Source {
	readonly #deps: AcmeDependencies;
	readonly #ca: string;
	/** The subjects of `-acme-wildcards`. They are ordered without a route, so that the first host need not wait. */
	readonly #domains: ReadonlySet<string>;
	/** All hosts that were taken, and the subjects that are to be ordered. */
	readonly #taken = new Set<string>();
	readonly #hosts = new Set<string>();
	/** The ID of each host's stored certificate that cannot be opened. */
	readonly #damaged = new Map<string, string>();
	#ordering: { readonly orderer: Orderer; readonly sharing: KeySharing } | undefined;
	/** Loaded with the orderer, because it needs the Public Suffix List. */
	#orderProblem: typeof orderProblem | undefined;

	constructor(deps: AcmeDependencies) {
		this.#deps = deps;
		this.#ca = hashOf(deps.settings?.directory ?? "");
		this.#domains = new Set(deps.settings?.wildcards?.map(domainSubject));
	}

	take(host: string, nowMs: number): Finding {
		const { store } = this.#deps;
		const subject = domainSubjectsOf(host).find((each) => this.#domains.has(each)) ?? host;
		const certificate = this.#best(host, subject, nowMs);
		this.#taken.add(host);
		if (this.#isImported(subject, nowMs)) {
			this.#hosts.delete(subject);
			return { certificate };
		}
		const obstacle = this.#obstacle(subject);
		if (obstacle !== undefined) return { certificate, problem: obstacle };
		this.#hosts.add(subject);
		const key = storeKeys.host(subject, this.#ca);
		const record = hostRecordOf(store.get(key));
		if (record.certificate !== undefined && this.#damaged.get(subject) === record.certificate.id) {
			return { certificate, problem: `its stored certificate is missing or damaged; delete the key ${key}` };
		}
		const limits = limitsOf(store.get(storeKeys.limits(this.#ca)));
		const problem = this.#orderProblem?.({ host: subject, record, limits }, nowMs, this.#ordering?.orderer.problem);
		return {
			certificate,
			problem: problem ?? (certificate === undefined ? orderingText : undefined),
		};
	}

	drop(host: string): void {
		this.#taken.delete(host);
		this.#hosts.delete(host);
		this.#damaged.delete(host);
	}

	async work(sharing: KeySharing | undefined): Promise<void> {
		const { settings, store, copies, imported, world } = this.#deps;
		for (const [host, { notAfterMs }] of copies.entries()) {
			if (notAfterMs <= world.clock.nowMs() && !this.#taken.has(host) && !this.#domains.has(host))
				await copies.set(host, undefined);
		}
		if (this.#ordering?.sharing !== sharing) await this.close();
		if (sharing === undefined) return;
		if (await imported.update(sharing.secret, world.clock.nowMs()))
			for (const host of this.#taken) this.take(host, world.clock.nowMs());
		if (settings === undefined) return;
		for (const subject of this.#domains) {
			if (this.#isImported(subject, world.clock.nowMs())) this.#hosts.delete(subject);
			else this.#hosts.add(subject);
		}
		const isOrderKey = (key: string) => key.startsWith(storeKeys.hosts) || key.startsWith(storeKeys.challenges);
		const hasWork = () => this.#hosts.size > 0 || [...store.keys()].some(isOrderKey);
		if (this.#ordering === undefined && hasWork()) {
			const { startOrderer, orderProblem } = await import("./acme/index.ts");
			this.#orderProblem = orderProblem;
			const parts = { settings, sharing, world, copies, authority: this.#ca, hosts: this.#hosts };
			this.#ordering = { sharing, orderer: startOrderer(parts) };
		}
		this.#ordering?.orderer.wake();
		for (const host of this.#hosts) if (this.#lacks(host)) await this.#fetch(host, sharing);
	}

	async close(): Promise<void> {
		const ordering = this.#ordering;
		this.#ordering = undefined;
		// Another secret may open them.
		this.#damaged.clear();
		await ordering?.orderer.close();
	}

	/** Returns the subject's certificate. Until it arrives, the host keeps one from former options or from an import. Those of the staging authority come last. */
	#best(host: string, subject: string, nowMs: number) {
		const { copies, imported } = this.#deps;
		const own = [subject, host, ...domainSubjectsOf(host)].flatMap((each) => copies.get(each) ?? []);
		const trusted = own.filter(({ authority }) => authority !== staging);
		const lasting = [...trusted, imported.find(host) ?? []].flat().sort((a, b) => b.notAfterMs - a.notAfterMs);
		const candidates = [...trusted.filter((each) => each === copies.get(subject)), ...lasting, ...own];
		return candidates.find(({ notAfterMs }) => nowMs < notAfterMs) ?? candidates[0];
	}

	/** Returns whether a subject needs no order yet, because its imported certificates are not due. */
	#isImported(subject: string, nowMs: number): boolean {
		const { copies, imported, store } = this.#deps;
		const due = store.get(storeKeys.dueImports) ?? {};
		if (due["*"] === true) return false;

		const isFresh = (name: string) => due[name] !== true && nowMs < (imported.find(name)?.renewAtMs ?? 0);
		return namesIn(subject).every(isFresh) && copies.get(subject) === undefined;
	}

	#obstacle(host: string): string | undefined {
		const { settings } = this.#deps;
		const file = "put a certificate into the directory of -certificates";
		if (isIP(host) !== 0 || host.includes("_"))
			return `certificates are not ordered for IP addresses and names with _; ${file}`;
		if (settings === undefined) return `no certificate is ordered without -acme-email; set it, or ${file}`;
		if (host.startsWith("*") && (settings.dnsProvider ?? settings.dnsCommand) === undefined)
			return `a wildcard needs -acme-dns-command or -dns-provider; set one, or ${file}`;
		return undefined;
	}

	#stored(host: string) {
		return hostRecordOf(this.#deps.store.get(storeKeys.host(host, this.#ca))).certificate;
	}

	#lacks(host: string): boolean {
		const stored = this.#stored(host);
		const copy = this.#deps.copies.get(host);
		if (stored === undefined || stored.id === copy?.id || stored.id === this.#damaged.get(host)) return false;
		// An authority that was used long ago may have left an expired certificate.
		const nowMs = this.#deps.world.clock.nowMs();
		if (stored.notAfterMs <= nowMs && nowMs < (copy?.notAfterMs ?? 0)) return false;
		return !isNewerThan(copy, stored, this.#ca);
	}

	async #fetch(host: string, { secret }: KeySharing): Promise<void> {
		const { store, copies } = this.#deps;
		const stored = this.#stored(host);
		if (stored === undefined) return;
		const { id, notBeforeMs, notAfterMs } = stored;
		const key = storeKeys.certificate(host, this.#ca);
		const pem = secret.open(await store.text(key), key);
		// If the certificate was renewed just now, its record follows with another ID.
		if (pem === undefined || hashOf(pem) !== id) this.#damaged.set(host, id);
		else
			await copies.set(host, {
				source: "acme",
				pem,
				names: namesIn(host),
				id,
				authority: this.#ca,
				notBeforeMs,
				notAfterMs,
			});
	}
}
