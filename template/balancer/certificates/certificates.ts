import { join } from "node:path";
import { pause, untilBeatMs } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { asString } from "../../../lib/json/json-object.ts";
import { AcmeSource } from "./acme-source.ts";
import { Copies, type OrderedCertificate, type SharedKey } from "./copies.ts";
import { HostTable } from "./host-table.ts";
import { pendingTokens } from "./http-tokens.ts";
import { ImportedCertificates } from "./imported.ts";
import { isLocalName } from "./local-names.ts";
import { LocalSource } from "./local-source.ts";
import { formatUtcTime } from "./pair.ts";
import { sharedSecret } from "./secret.ts";
import type { KeySharing } from "./shared-key.ts";
import type { Finding, Source } from "./source.ts";
import { Store } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import type { CertificateDependencies, CertificateSettings, CertificateState, Certificates } from "./types.ts";
import { UserDirectory } from "./user-directory.ts";

/** How often files and expiry dates are checked, and failed work is retried. */
const pollMs = 2_000;
/** Each poll checks every host and every file, so the interval grows when there are thousands of hosts. */
const pollMsPerHost = 2;
/**
 * The interval for background work while the balancer is idle and nothing is failing. Files are still checked on every
 * poll.
 */
const idleWorkMs = 30_000;

export function createCertificates(settings: CertificateSettings, deps: CertificateDependencies): Certificates {
	return new BalancerCertificates(settings, deps);
}

/** Chooses the certificate source for each host, and runs the sources' background work. */
class BalancerCertificates implements Certificates {
	readonly #settings: CertificateSettings;
	readonly #deps: CertificateDependencies;
	readonly #closing = new AbortController();
	readonly #table = new HostTable();
	readonly #store: Store;
	readonly #keys: Copies<SharedKey>;
	readonly #ordered: Copies<OrderedCertificate>;
	readonly #imported: ImportedCertificates;
	readonly #dir: UserDirectory | undefined;
	readonly #local: LocalSource;
	readonly #acme: AcmeSource;
	/** Undefined until the wanted hosts are known. Nothing is cleaned up before that. */
	#wanted: Set<string> | undefined;
	#sharing: KeySharing | undefined;
	/** The latest error from finding the secret, and from each source's background work. */
	readonly #failures = new Map<Source | "secret", string>();
	#isStarted = false;
	/** Rejects the promise that `run` returned. */
	#fail: ((error: unknown) => void) | undefined;
	#working: Promise<void> | undefined;
	#isDue = false;

	constructor(settings: CertificateSettings, deps: CertificateDependencies) {
		const { dataDir, dir, acme } = settings;
		const sourceDependencies = { ...deps, onChange: () => this.#wake() };
		this.#settings = settings;
		this.#deps = deps;

		this.#store = new Store(sourceDependencies, this.#closing.signal);
		this.#keys = new Copies(join(dataDir, "shared-keys"), deps.log);
		this.#ordered = new Copies(join(dataDir, "ordered"), deps.log);
		this.#imported = new ImportedCertificates(join(dataDir, "imported"), this.#store, deps.log);

		this.#dir = dir === undefined ? undefined : new UserDirectory(dir, deps);
		this.#local = new LocalSource(this.#keys, sourceDependencies);
		this.#acme = new AcmeSource({
			settings: acme,
			store: this.#store,
			copies: this.#ordered,
			imported: this.#imported,
			runtime: sourceDependencies,
		});
	}

	async start(): Promise<void> {
		await Promise.all([this.#keys.load(), this.#ordered.load(), this.#imported.load(), this.#dir?.scan()]);
		await this.#local.load();
		this.#isStarted = true;
		this.#publish();
	}

	run(runSignal: AbortSignal): Promise<void> {
		const signal = AbortSignal.any([runSignal, this.#closing.signal]);
		return new Promise((resolve, reject) => {
			this.#fail = reject;
			Promise.all([this.#store.follow(signal), this.#poll(signal)]).then(() => resolve(), reject);
		});
	}

	want(hosts: ReadonlySet<string>): void {
		const nowMs = this.#deps.clock.nowMs();
		let isChanged = this.#wanted === undefined;
		this.#wanted ??= new Set();

		for (const host of this.#wanted) {
			if (hosts.has(host)) continue;
			this.#wanted.delete(host);
			this.#sourceFor(host).drop(host);
			this.#table.set(host, {});
		}

		for (const host of hosts) {
			if (this.#wanted.has(host)) continue;
			this.#wanted.add(host);
			if (this.#isStarted) this.#table.set(host, this.#find(host, nowMs));
			isChanged = true;
		}

		if (isChanged) this.#wake();
	}

	state(): CertificateState {
		return this.#table.state();
	}

	async close(): Promise<void> {
		this.#closing.abort();
		await this.#working;
		await this.#acme.close();
	}

	#sourceFor(host: string): Source {
		return isLocalName(host) ? this.#local : this.#acme;
	}

	/**
	 * Returns the certificate from the first source that has a valid one. Failing that, an expired certificate is better
	 * than none.
	 */
	#find(host: string, nowMs: number): Finding {
		const source = this.#sourceFor(host);
		const { pair, problem: fileProblem } = this.#dir?.find(host, nowMs) ?? {};
		if (pair !== undefined && pair.notBeforeMs <= nowMs && nowMs < pair.certificate.notAfterMs) {
			source.drop(host);
			return { certificate: pair.certificate, problem: fileProblem };
		}

		const found = source.take(host, nowMs);
		const isValid = found.certificate !== undefined && nowMs < found.certificate.notAfterMs;
		// The balancer already reports when the agent is down, so do not repeat that for every valid certificate.
		const outage = this.#store.problem;
		const failure = this.#failures.get("secret") ?? this.#failures.get(source);
		if (isValid) return outage === undefined ? { ...found, problem: failure ?? found.problem } : found;

		const certificate = found.certificate ?? pair?.certificate;
		const name = certificate === pair?.certificate ? pair?.path : "its certificate";
		const hasExpired = certificate !== undefined && certificate.notAfterMs <= nowMs;
		const validityProblem = hasExpired
			? `${name} expired on ${formatUtcTime(certificate.notAfterMs)}`
			: pair && `${name} is not valid before ${formatUtcTime(pair.notBeforeMs)}`;
		const reasons = [validityProblem, fileProblem ?? this.#dir?.problem, outage ?? failure ?? found.problem];
		return { certificate, problem: reasons.filter((reason) => reason !== undefined).join("; ") };
	}

	#publish(): void {
		const nowMs = this.#deps.clock.nowMs();
		// Validate the thumbprint, because it becomes part of the balancer's configuration.
		const thumbprint = /^[\w-]{43}$/.exec(asString(this.#store.get(storeKeys.account)?.["publicPart"]) ?? "")?.[0];
		let isChanged = this.#table.setChallenges(thumbprint, pendingTokens(this.#store));
		for (const host of this.#wanted ?? []) isChanged = this.#table.set(host, this.#find(host, nowMs)) || isChanged;
		if (isChanged && !this.#closing.signal.aborted) this.#deps.onChange();
	}

	async #poll(signal: AbortSignal): Promise<void> {
		const { clock, activity } = this.#deps;

		for (let workedMs = clock.monotonicMs(); ; ) {
			const intervalMs = Math.max(pollMs, pollMsPerHost * (this.#wanted?.size ?? 0));
			await pause(activity?.isIdle ? untilBeatMs(intervalMs, clock) : intervalMs, clock, signal);
			if (signal.aborted) return;
			await this.#dir?.scan();

			const isQuiet = activity?.isIdle === true && this.#failures.size === 0;
			const isWorkDue = !isQuiet || clock.monotonicMs() - workedMs >= idleWorkMs;
			// Publish file changes right here, because the background work may be stuck waiting for the agent.
			if (isWorkDue || this.#dir !== undefined) this.#publish();
			if (!isWorkDue) continue;

			workedMs = clock.monotonicMs();
			this.#wake(true);
		}
	}

	/**
	 * Starts the background work. After a failure only the poll may start it, because failed writes would otherwise
	 * retrigger it in a tight loop.
	 */
	#wake(isPoll = false): void {
		if (this.#fail === undefined || this.#closing.signal.aborted) return;
		if (this.#failures.size > 0 && !isPoll) {
			this.#publish();
			return;
		}

		this.#isDue = true;
		this.#working ??= this.#work().catch((error: unknown) => {
			this.#working = undefined;
			this.#fail?.(error);
		});
	}

	async #work(): Promise<void> {
		const { clock } = this.#deps;
		const { signal } = this.#closing;

		do {
			await pause(0, clock, signal);
			this.#isDue = false;
			await this.#attempt("secret", () => this.#findSecret());
			for (const source of this.#wanted === undefined ? [] : [this.#local, this.#acme]) {
				await this.#attempt(source, () => source.work(this.#sharing));
			}
			this.#publish();
		} while (this.#isDue && this.#failures.size === 0 && !signal.aborted);
		this.#working = undefined;
	}

	async #findSecret(): Promise<void> {
		const records = this.#store;
		if (this.#settings.waitsForHosts && !this.#wanted?.size && !this.#settings.acme?.wildcards?.length) return;
		if (!records.isRead || this.#sharing?.secret.fits(records) === true) return;

		this.#sharing = undefined;
		this.#sharing = {
			records,
			copies: this.#keys,
			secret: await sharedSecret(this.#settings.keyFile, records, this.#deps.random),
		};
	}

	async #attempt(part: Source | "secret", work: () => Promise<void>): Promise<void> {
		if (this.#closing.signal.aborted) return;

		try {
			await work();
			this.#failures.delete(part);
		} catch (error) {
			const message = errorMessage(error);
			if (this.#failures.get(part) !== message && !this.#closing.signal.aborted)
				this.#deps.log.error(`certificates: ${message}`);
			this.#failures.set(part, message);
		}
	}
}
