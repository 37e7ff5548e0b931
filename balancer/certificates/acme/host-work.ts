import type { Clock, Random } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { shortHash } from "../copies.ts";
import type { OrderState } from "../order-limits.ts";
import { type HostRecord, parseHostRecord, parseOrderLimits, type StoredCertificate } from "../order-records.ts";
import { formatUtcTime } from "../pair.ts";
import type { Secret } from "../secret.ts";
import type { RecordChanges, SharedRecords } from "../store.ts";
import { storeKeys } from "../store-keys.ts";
import { AcmeError, type Ca, type Challenge, type IssuedCertificate, type StartedOrder } from "./ca.ts";
import {
	afterCertificate,
	afterCheck,
	afterFailedWindowRequest,
	afterFailure,
	afterOutage,
	afterRenewalWindow,
	beforeOrder,
	clearOutage,
	providerRetryMs,
} from "./schedule.ts";

export interface WorkDependencies {
	readonly records: SharedRecords;
	readonly secret: Secret;
	/** Identifies the CA in KV keys. It is the hash of the CA's ACME directory URL. */
	readonly caHash: string;
	readonly clock: Clock;
	readonly random: Random;
	readonly log: Logger;
}

/**
 * The operations that are available during one term, which is the period for which this balancer holds the cluster-wide
 * lock for ordering certificates.
 */
export interface LockTerm {
	readonly ca: Ca;
	/** Returns why requests for the host do not reach a balancer, or undefined if they do. */
	check(host: string): Promise<string | undefined>;
	/**
	 * Chooses the challenge for an order, and tests the DNS provider if the challenge needs it. `hasFailed` says whether
	 * an earlier order for this host has failed. Error: `AcmeError`.
	 */
	prepare(host: string, hasFailed: boolean): Promise<Challenge>;
	/**
	 * Aborted when the lock is lost. Errors after that are caused by the abort, so they are not recorded as failures of
	 * the host or the CA.
	 */
	readonly signal: AbortSignal;
}

/**
 * Carries out the ordering steps for one host, and stores their outcomes in the KV store. Each step rereads the host's
 * records and then calls `isDue`, because another balancer may have done the step already.
 */
export class HostWork {
	readonly #host: string;
	readonly #deps: WorkDependencies;
	readonly #hostKey: string;
	readonly #limitsKey: string;
	/**
	 * DNS provider failures are kept only in memory, so that a restart with corrected credentials retries immediately.
	 */
	#providerBackoff = { failures: 0, untilMs: 0 };

	constructor(host: string, deps: WorkDependencies) {
		this.#host = host;
		this.#deps = deps;
		this.#hostKey = storeKeys.host(host, deps.caHash);
		this.#limitsKey = storeKeys.limits(deps.caHash);
	}

	/** No order starts before this time, because the DNS provider has failed. */
	get pausedUntilMs(): number {
		return this.#providerBackoff.untilMs;
	}

	state(): OrderState {
		const { records } = this.#deps;
		return {
			host: this.#host,
			record: parseHostRecord(records.get(this.#hostKey)),
			limits: parseOrderLimits(records.get(this.#limitsKey)),
		};
	}

	/** Stores the result of a reachability check; `problem` is undefined if the check passed. */
	async recordCheck(problem: string | undefined): Promise<void> {
		const { checkProblem, dnsProblem } = this.state().record;
		// A failed check replaces any DNS problem, so that case needs a write even if the check's result is the same.
		const clearsDnsProblem = problem !== undefined && dnsProblem !== undefined;
		if (checkProblem === problem && !clearsDnsProblem) return;

		if (problem !== undefined) this.#deps.log.warn(`${this.#host} ${problem}`);
		await this.#updateState((state, nowMs) => {
			// The result no longer matters if the host has received a certificate in the meantime.
			const hasFreshCertificate = nowMs < (state.record.certificate?.renewAtMs ?? 0);
			return hasFreshCertificate ? undefined : { ...state, record: afterCheck(state.record, problem, nowMs) };
		});
	}

	/** Places a new order and tries to finish it. `isChecked` is false if the host has failed its reachability check. */
	async order(term: LockTerm, isChecked: boolean, isDue: () => boolean): Promise<void> {
		const challenge = await this.#prepare(term);
		if (challenge === undefined) return;

		// Count the order against the rate limits before sending it.
		let before: HostRecord = {};
		const isCounted = await this.#updateState((state, nowMs) => {
			before = state.record;
			return isDue() ? beforeOrder(state, isChecked, nowMs) : undefined;
		});
		if (!isCounted) return;

		await this.#finish(term, before, async () => {
			const started = await term.ca.order(this.#host, before.certificate?.renewalId);
			const sealedKey = this.#deps.secret.seal(started.privateKey, this.#hostKey);
			await this.#updateState((state, nowMs) => ({
				...state,
				record: {
					...state.record,
					order: { url: started.url, sealedKey, challenge, tokens: [], startedMs: nowMs, resumeAtMs: nowMs },
				},
			}));
			return { ...started, challenge };
		});
	}

	/** Continues the host's open order, which this or another balancer has started. */
	async resume(term: LockTerm, isDue: () => boolean): Promise<void> {
		await this.#reread();
		const { record } = this.state();
		const { order } = record;
		if (order === undefined || !isDue()) return;

		await this.#finish(term, record, async () => {
			const privateKey = this.#deps.secret.open(order.sealedKey, this.#hostKey);
			if (privateKey === undefined) throw new AcmeError("host", "the private key of the order is damaged");
			return { url: order.url, privateKey, challenge: order.challenge };
		});
	}

	/** Fetches the CA's suggested renewal window for the current certificate, and stores the resulting renewal time. */
	async fetchRenewalInfo(term: LockTerm, isDue: () => boolean): Promise<void> {
		await this.#reread();
		const { certificate } = this.state().record;
		if (certificate === undefined || !isDue()) return;

		// An operator may request a renewal while we wait for the CA, and the CA's window must not postpone that renewal.
		const withCertificateIfUnchanged = ({ record }: OrderState, next: StoredCertificate) => {
			const isUnchanged = record.certificate?.id === next.id && record.certificate.renewAtMs === certificate.renewAtMs;
			return isUnchanged ? { ...record, certificate: next } : record;
		};

		try {
			const window = await term.ca.renewalWindow(certificate.renewalId ?? "");
			await this.#updateState((state, nowMs) => ({
				...state,
				record: withCertificateIfUnchanged(state, afterRenewalWindow(certificate, window, this.#deps.random, nowMs)),
				limits: clearOutage(state.limits, nowMs),
			}));
		} catch (error) {
			if (!(error instanceof AcmeError) || term.signal.aborted) throw error;
			this.#deps.log.warn(`failed to get renewal information for ${this.#host}: ${error.message}`);
			await this.#updateState((state, nowMs) => ({
				...state,
				record: withCertificateIfUnchanged(state, afterFailedWindowRequest(certificate, error, nowMs)),
				limits: error.scope === "ca" ? afterOutage(state.limits, error, nowMs) : state.limits,
			}));
		}
	}

	/**
	 * Writes the encrypted certificate and the host's updated record in one transaction. Returns whether they were
	 * written.
	 */
	async store(issued: IssuedCertificate, isDue = () => true): Promise<boolean> {
		const key = storeKeys.certificate(this.#host, this.#deps.caHash);
		const change = (state: OrderState, nowMs: number) => ({
			...state,
			record: afterCertificate(state.record, shortHash(issued.pem), issued, nowMs),
			limits: clearOutage(state.limits, nowMs),
		});

		return this.#updateState((state, nowMs) => (isDue() ? change(state, nowMs) : undefined), {
			[key]: this.#deps.secret.seal(issued.pem, key),
		});
	}

	/**
	 * Chooses the challenge. If the DNS provider fails, it records the problem, starts a backoff, and returns undefined.
	 */
	async #prepare(term: LockTerm): Promise<Challenge | undefined> {
		const { clock, log } = this.#deps;
		try {
			const hasFailed = this.state().record.failures !== undefined;
			const challenge = await term.prepare(this.#host, hasFailed);
			this.#providerBackoff = { failures: 0, untilMs: 0 };
			return challenge;
		} catch (error) {
			if (!(error instanceof AcmeError) || term.signal.aborted) throw error;

			const { failures } = this.#providerBackoff;
			const isNewProblem = this.state().record.dnsProblem !== error.message;
			this.#providerBackoff = { failures: failures + 1, untilMs: providerRetryMs(failures, error, clock.nowMs()) };

			if (isNewProblem || failures === 0) log.warn(`cannot order a certificate for ${this.#host}: ${error.message}`);
			if (isNewProblem)
				await this.#updateState((state) => ({ ...state, record: { ...state.record, dnsProblem: error.message } }));
			return undefined;
		}
	}

	/** Stores an HTTP-01 token with the open order, so that every balancer sees it and responds to it. */
	async #publishToken(token: string): Promise<void> {
		await this.#updateState((state) => {
			const { order } = state.record;
			return order && { ...state, record: { ...state.record, order: { ...order, tokens: [token] } } };
		});
	}

	/**
	 * Finishes the order that `start` creates or restores, and stores the certificate or the failure. `before` is the
	 * host's record from before this attempt.
	 */
	async #finish(term: LockTerm, before: HostRecord, start: () => Promise<StartedOrder>): Promise<void> {
		const { log } = this.#deps;
		try {
			const issued = await term.ca.finish(this.#host, await start(), (token) => this.#publishToken(token));
			await this.store(issued);
			log.info(`got a certificate for ${this.#host}, valid until ${formatUtcTime(issued.notAfterMs)}`);
		} catch (error) {
			if (!(error instanceof AcmeError) || term.signal.aborted) throw error;
			log.warn(`failed to get a certificate for ${this.#host}: ${error.message}`);
			await this.#updateState((state, nowMs) => {
				// Ignore the failure if a new certificate has been stored in the meantime.
				const hasSameCertificate = state.record.certificate?.id === before.certificate?.id;
				return hasSameCertificate ? afterFailure(state, error, before, nowMs) : undefined;
			});
		}
	}

	/** Rereads the host's record and the account's limits from the KV store. */
	#reread(): Promise<boolean> {
		return this.#updateState(() => undefined);
	}

	/**
	 * Rereads the state, and atomically writes the result of `change` together with `extraChanges`. Returns false, and
	 * writes nothing, if `change` returns undefined.
	 */
	#updateState(
		change: (state: OrderState, nowMs: number) => OrderState | undefined,
		extraChanges: RecordChanges = {},
	): Promise<boolean> {
		const { records, clock } = this.#deps;
		return records.update([this.#hostKey, this.#limitsKey], () => {
			const state = this.state();
			const next = change(state, clock.nowMs());
			if (next === undefined) return undefined;

			const areLimitsUnchanged = JSON.stringify(next.limits) === JSON.stringify(state.limits);
			const limitChanges: RecordChanges = areLimitsUnchanged ? {} : { [this.#limitsKey]: next.limits };
			return { ...extraChanges, [this.#hostKey]: next.record, ...limitChanges };
		});
	}
}
