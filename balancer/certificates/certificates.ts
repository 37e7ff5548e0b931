import { join } from "node:path";
import { idleTickMs, pause, untilNextTickMs } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { asString } from "../../lib/json/json-object.ts";
import { FileWatch } from "../../lib/node/file-watch.ts";
import { AcmeSource } from "./acme-source.ts";
import { LocalCopies, type OrderedCertificate, type SharedKey } from "./copies.ts";
import { HostTable } from "./host-table.ts";
import { pendingTokens } from "./http-tokens.ts";
import { ImportedCertificates } from "./imported.ts";
import { isLocalName } from "./local-names.ts";
import { LocalSource } from "./local-source.ts";
import { formatUtcTime } from "./pair.ts";
import { loadSharedSecret } from "./secret.ts";
import type { KeySharing } from "./shared-key.ts";
import type { CertificateLookup, CertificateSource } from "./source.ts";
import { Store } from "./store.ts";
import { storeKeys } from "./store-keys.ts";
import type { CertificateDependencies, CertificateSettings, CertificateState, Certificates } from "./types.ts";
import { UserDirectory } from "./user-directory.ts";
import type { UserPair } from "./user-pairs.ts";

/** How often files and expiry dates are checked, and failed work is retried. */
const pollMs = 2_000;
/** Each poll checks every host and every file, so with thousands of hosts the interval grows by this much per host. */
const pollMsPerHost = 2;
/** An idle balancer delays its work by this much for each domain of a service. Orders have their own timers. */
const idleMsPerDomain = 500;
const idleExtraMsMax = 600_000;

export function createCertificates(settings: CertificateSettings, deps: CertificateDependencies): Certificates {
	return new BalancerCertificates(settings, deps);
}

/**
 * Keeps track of which certificate each host is served with. A certificate comes from the user's `-certificates`
 * directory, from disco's local CA (for local names such as `shop.test`), or from an ACME CA. The two CAs are the
 * "sources". They obtain and renew certificates in background work, which this class schedules.
 */
class BalancerCertificates implements Certificates {
	readonly #settings: CertificateSettings;
	readonly #deps: CertificateDependencies;
	readonly #closing = new AbortController();
	readonly #table = new HostTable();
	readonly #store: Store;
	readonly #sharedKeyCopies: LocalCopies<SharedKey>;
	readonly #orderedCopies: LocalCopies<OrderedCertificate>;
	readonly #imported: ImportedCertificates;
	/** The user's `-certificates` directory, if one is configured. */
	readonly #userDir: UserDirectory | undefined;
	readonly #local: LocalSource;
	readonly #acme: AcmeSource;
	/**
	 * The hosts that need a certificate. Undefined until `setHosts` is first called. The sources do no background work
	 * before that, because they would delete certificates that only appear to be unused.
	 */
	#hosts: Set<string> | undefined;
	/** How many of the hosts were given to services. */
	#domainCount = 0;
	/** Access to the keys that all balancers share. Undefined until the secret that decrypts them has been loaded. */
	#sharing: KeySharing | undefined;
	/** The current error of each step of the background work: loading the secret, and the work of each source. */
	readonly #failures = new Map<CertificateSource | "secret", string>();
	#isStarted = false;
	/** Rejects the promise that `run` returned. */
	#rejectRun: ((error: unknown) => void) | undefined;
	/** The background work that is in progress, if any. */
	#working: Promise<void> | undefined;
	/** Whether another pass of background work has been requested. */
	#isWorkRequested = false;

	constructor(settings: CertificateSettings, deps: CertificateDependencies) {
		const { dataDir, dir, acme } = settings;
		const sourceDependencies = { ...deps, onChange: () => this.#wake() };
		this.#settings = settings;
		this.#deps = deps;

		this.#store = new Store(sourceDependencies, this.#closing.signal);
		this.#sharedKeyCopies = new LocalCopies(join(dataDir, "shared-keys"), deps.log);
		this.#orderedCopies = new LocalCopies(join(dataDir, "ordered"), deps.log);
		this.#imported = new ImportedCertificates(join(dataDir, "imported"), this.#store, deps.log);

		this.#userDir = dir === undefined ? undefined : new UserDirectory(dir, deps);
		this.#local = new LocalSource(this.#sharedKeyCopies, sourceDependencies);
		this.#acme = new AcmeSource({
			settings: acme,
			store: this.#store,
			copies: this.#orderedCopies,
			imported: this.#imported,
			runtime: sourceDependencies,
		});
	}

	async start(): Promise<void> {
		await Promise.all([
			this.#sharedKeyCopies.load(),
			this.#orderedCopies.load(),
			this.#imported.load(),
			this.#userDir?.scan(),
		]);
		await this.#local.load();
		this.#isStarted = true;
		this.#publish();
	}

	run(runSignal: AbortSignal): Promise<void> {
		const signal = AbortSignal.any([runSignal, this.#closing.signal]);
		return new Promise((resolve, reject) => {
			this.#rejectRun = reject;
			Promise.all([this.#store.follow(signal), this.#poll(signal)]).then(() => resolve(), reject);
		});
	}

	setHosts(routeHosts: ReadonlySet<string>, domains: ReadonlyMap<string, number> = new Map()): void {
		const hosts = domains.size === 0 ? routeHosts : new Set([...routeHosts, ...domains.keys()]);
		const nowMs = this.#deps.clock.nowMs();
		let needsWork = this.#acme.setDomains(domains) || this.#hosts === undefined;
		this.#hosts ??= new Set();
		this.#domainCount = domains.size;

		for (const host of this.#hosts) {
			if (hosts.has(host)) continue;
			this.#hosts.delete(host);
			this.#sourceFor(host).release(host);
			this.#table.set(host, {});
		}

		for (const host of hosts) {
			if (this.#hosts.has(host)) continue;
			this.#hosts.add(host);
			if (this.#isStarted) this.#updateHost(host, nowMs);
			needsWork = true;
		}

		if (needsWork) this.#wake();
	}

	state(): CertificateState {
		return this.#table.state();
	}

	async close(): Promise<void> {
		this.#closing.abort();
		await this.#working;
		await this.#acme.close();
	}

	#sourceFor(host: string): CertificateSource {
		return isLocalName(host) ? this.#local : this.#acme;
	}

	/**
	 * Chooses the certificate for a host, and stores it in the host table together with any problem. It also starts or
	 * stops the source's work for the host, depending on whether the user has supplied a valid file. Returns whether the
	 * host's entry has changed.
	 */
	#updateHost(host: string, nowMs: number): boolean {
		const source = this.#sourceFor(host);

		// First choice: a valid certificate from the user's files. The source then does not need to obtain one.
		const { pair, problem: fileProblem } = this.#userDir?.find(host, nowMs) ?? {};
		const hasValidFile = pair !== undefined && pair.notBeforeMs <= nowMs && nowMs < pair.certificate.notAfterMs;
		if (hasValidFile) {
			source.release(host);
			return this.#table.set(host, { certificate: pair.certificate, problem: fileProblem });
		}

		const fromSource = source.acquire(host, nowMs);
		const agentProblem = this.#store.problem;
		const workFailure = this.#failures.get("secret") ?? this.#failures.get(source);
		const sourceProblem = workFailure ?? fromSource.problem;

		// Second choice: a valid certificate from the source.
		const isValid = fromSource.certificate !== undefined && nowMs < fromSource.certificate.notAfterMs;
		if (isValid) {
			// While the agent is down, the background work fails too. The balancer reports that outage once, so it is not
			// repeated for every host that still has a valid certificate.
			const problem = agentProblem === undefined ? sourceProblem : fromSource.problem;
			return this.#table.set(host, { certificate: fromSource.certificate, problem });
		}

		// Last resort: serve an invalid certificate, if there is one, and report every reason why there is no valid one.
		const fallback = chooseFallback(fromSource, pair, nowMs);
		const reasons = [fallback.problem, fileProblem ?? this.#userDir?.problem, agentProblem ?? sourceProblem];
		const problem = reasons.filter((reason) => reason !== undefined).join("; ");
		return this.#table.set(host, { certificate: fallback.certificate, problem });
	}

	/** Brings the host table up to date, and calls `onChange` if anything in it has changed. */
	#publish(): void {
		const nowMs = this.#deps.clock.nowMs();

		// The ACME account's thumbprint becomes part of the proxy's configuration, so accept it only if it is well-formed.
		const storedThumbprint = asString(this.#store.get(storeKeys.account)?.["publicPart"]) ?? "";
		const thumbprint = /^[\w-]{43}$/.exec(storedThumbprint)?.[0];
		let hasChanged = this.#table.setChallenges(thumbprint, pendingTokens(this.#store));

		for (const host of this.#hosts ?? []) {
			if (this.#updateHost(host, nowMs)) hasChanged = true;
		}

		if (hasChanged && !this.#closing.signal.aborted) this.#deps.onChange();
	}

	/** Rescans the user's files and starts the background work at regular intervals, until the signal is aborted. */
	async #poll(signal: AbortSignal): Promise<void> {
		const { clock, activity } = this.#deps;
		const { dir } = this.#settings;
		const files = new FileWatch(dir === undefined ? [] : [dir], () => activity.notify());
		signal.addEventListener("abort", () => files.close());

		for (let isWatched = false, workDueMs = 0; ; ) {
			const intervalMs = Math.max(pollMs, pollMsPerHost * (this.#hosts?.size ?? 0));
			const dueInMs = this.#userDir?.untilValidityChangesMs(clock.nowMs()) ?? Number.POSITIVE_INFINITY;
			await activity.waitForTick(intervalMs, signal, { hasWork: !isWatched || this.#failures.size > 0, dueInMs });
			if (signal.aborted) return;

			isWatched = files.arm();
			await this.#userDir?.scan();

			// Files that cannot be watched are polled, but that is no reason for more background work.
			const isWorkDue = !activity.isIdle || this.#failures.size > 0 || workDueMs - clock.monotonicMs() < intervalMs;
			// Publish changes to the user's files here instead of leaving that to the background work, which may be stuck
			// waiting for the agent.
			if (isWorkDue || this.#userDir !== undefined) this.#publish();
			if (!isWorkDue) continue;

			const extraMs = Math.min(idleMsPerDomain * this.#domainCount, idleExtraMsMax);
			workDueMs = clock.monotonicMs() + untilNextTickMs(idleTickMs, clock) + extraMs;
			const isPoll = true;
			this.#wake(isPoll);
		}
	}

	/**
	 * Requests a pass of background work. After a failure, only the poll may start a new pass. Otherwise each failed
	 * write, which notifies this class, would trigger the next attempt in a tight loop.
	 */
	#wake(isPoll = false): void {
		const hasRunBeenCalled = this.#rejectRun !== undefined;
		if (!hasRunBeenCalled || this.#closing.signal.aborted) return;

		if (this.#failures.size > 0 && !isPoll) {
			this.#publish();
			return;
		}

		this.#isWorkRequested = true;
		this.#working ??= this.#work().catch((error: unknown) => {
			this.#working = undefined;
			this.#rejectRun?.(error);
		});
	}

	/** Runs passes of background work until no more are requested, or one of them fails. */
	async #work(): Promise<void> {
		const { clock } = this.#deps;
		const { signal } = this.#closing;

		do {
			// Yield to the event loop, so that several requests in a row are handled by one pass.
			await pause(0, clock, signal);
			this.#isWorkRequested = false;

			await this.#attempt("secret", () => this.#loadSecret());
			const sources = this.#hosts === undefined ? [] : [this.#local, this.#acme];
			for (const source of sources) await this.#attempt(source, () => source.work(this.#sharing));

			this.#publish();
		} while (this.#isWorkRequested && this.#failures.size === 0 && !signal.aborted);

		this.#working = undefined;
	}

	/** Loads the secret that encrypts the shared private keys, unless the one in memory still matches the KV store. */
	async #loadSecret(): Promise<void> {
		const records = this.#store;
		const needsCertificates = Boolean(this.#hosts?.size || this.#settings.acme?.wildcards?.length);
		if (this.#settings.waitsForHosts && !needsCertificates) return;
		if (!records.isLoaded || this.#sharing?.secret.matchesStore(records) === true) return;

		// Clear it first, so that an outdated secret is not used if loading the new one fails.
		this.#sharing = undefined;
		this.#sharing = {
			records,
			copies: this.#sharedKeyCopies,
			secret: await loadSharedSecret(this.#settings.keyFile, records, this.#deps.random),
		};
	}

	/**
	 * Runs one step of the background work and records its outcome. An error is logged only if it differs from the step's
	 * previous error.
	 */
	async #attempt(step: CertificateSource | "secret", work: () => Promise<void>): Promise<void> {
		if (this.#closing.signal.aborted) return;

		try {
			await work();
			this.#failures.delete(step);
		} catch (error) {
			const message = errorMessage(error);
			if (this.#failures.get(step) !== message && !this.#closing.signal.aborted)
				this.#deps.log.error(`certificates: ${message}`);
			this.#failures.set(step, message);
		}
	}
}

/**
 * Picks a certificate for a host that has no valid one, because an expired certificate is better than none. The
 * returned problem says why that certificate is invalid.
 */
function chooseFallback(
	fromSource: CertificateLookup,
	userPair: UserPair | undefined,
	nowMs: number,
): CertificateLookup {
	const certificate = fromSource.certificate ?? userPair?.certificate;
	const name = certificate === userPair?.certificate ? userPair?.path : "its certificate";

	const hasExpired = certificate !== undefined && certificate.notAfterMs <= nowMs;
	if (hasExpired) return { certificate, problem: `${name} expired on ${formatUtcTime(certificate.notAfterMs)}` };
	return { certificate, problem: userPair && `${name} is not valid before ${formatUtcTime(userPair.notBeforeMs)}` };
}
