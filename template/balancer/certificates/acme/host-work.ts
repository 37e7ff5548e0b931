import type { Clock, Random } from "../../../../lib/env/index.ts";
import type { Logger } from "../../../../lib/log/index.ts";
import { shortHash } from "../copies.ts";
import type { OrderState } from "../order-limits.ts";
import { type HostRecord, parseHostRecord, parseOrderLimits, type StoredCertificate } from "../order-records.ts";
import { formatUtcTime } from "../pair.ts";
import type { Secret } from "../secret.ts";
import type { Changes, Records } from "../store.ts";
import { storeKeys } from "../store-keys.ts";
import { AcmeError, type Ca, type Challenge, type IssuedCertificate, type StartedOrder } from "./ca.ts";
import {
	afterCertificate,
	afterCheck,
	afterFailedWindowRequest,
	afterFailure,
	afterOutage,
	afterWindow,
	beforeOrder,
	providerRetryMs,
	withoutOutage,
} from "./schedule.ts";

export interface WorkDependencies {
	readonly records: Records;
	readonly secret: Secret;
	/** The hash of the CA's directory URL. */
	readonly authority: string;
	readonly clock: Clock;
	readonly random: Random;
	readonly log: Logger;
}

/** The operations available to a balancer while it holds the ordering lock. */
export interface LockTerm {
	readonly authority: Ca;
	/** Returns why requests for the host do not reach a balancer, or undefined if they do. */
	check(host: string): Promise<string | undefined>;
	/** Chooses the challenge for an order, and tests the DNS provider if the challenge needs it. Error: `AcmeError`. */
	prepare(host: string, hasFailed: boolean): Promise<Challenge>;
	/** Aborted when the lock is lost. Failures after that say nothing about the host or the CA. */
	readonly signal: AbortSignal;
}

/**
 * Carries out the ordering steps for one host, and stores their outcomes. Each step calls `isDue` again after rereading
 * the records, because another balancer may have done it already.
 */
export class HostWork {
	readonly #host: string;
	readonly #deps: WorkDependencies;
	readonly #key: string;
	readonly #limitsKey: string;
	/**
	 * DNS provider failures are kept only in memory, so that a restart with corrected credentials retries immediately.
	 */
	#providerBackoff = { failures: 0, untilMs: 0 };

	constructor(host: string, deps: WorkDependencies) {
		this.#host = host;
		this.#deps = deps;
		this.#key = storeKeys.host(host, deps.authority);
		this.#limitsKey = storeKeys.limits(deps.authority);
	}

	/** No order starts before this time, because the DNS provider has failed. */
	get pausedUntilMs(): number {
		return this.#providerBackoff.untilMs;
	}

	state(): OrderState {
		const { records } = this.#deps;
		return {
			host: this.#host,
			record: parseHostRecord(records.get(this.#key)),
			limits: parseOrderLimits(records.get(this.#limitsKey)),
		};
	}

	async recordCheck(problem: string | undefined): Promise<void> {
		const { checkProblem, dnsProblem } = this.state().record;
		if (checkProblem === problem && (problem === undefined || dnsProblem === undefined)) return;

		if (problem !== undefined) this.#deps.log.warn(`${this.#host} ${problem}`);
		await this.#updateState((state, nowMs) =>
			nowMs < (state.record.certificate?.renewAtMs ?? 0)
				? undefined
				: { ...state, record: afterCheck(state.record, problem, nowMs) },
		);
	}

	async order(term: LockTerm, isChecked: boolean, isDue: () => boolean): Promise<void> {
		const challenge = await this.#prepare(term);
		if (challenge === undefined) return;

		let before: HostRecord = {};
		const isCounted = await this.#updateState((state, nowMs) => {
			before = state.record;
			return isDue() ? beforeOrder(state, isChecked, nowMs) : undefined;
		});
		if (!isCounted) return;

		await this.#finish(term, before, async () => {
			const started = await term.authority.order(this.#host, before.certificate?.renewalId);
			const sealedKey = this.#deps.secret.seal(started.privateKey, this.#key);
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

	async resume(term: LockTerm, isDue: () => boolean): Promise<void> {
		await this.#updateState(() => undefined);
		const { record } = this.state();
		const { order } = record;
		if (order === undefined || !isDue()) return;

		await this.#finish(term, record, async () => {
			const privateKey = this.#deps.secret.open(order.sealedKey, this.#key);
			if (privateKey === undefined) throw new AcmeError("host", "the private key of the order is damaged");
			return { url: order.url, privateKey, challenge: order.challenge };
		});
	}

	/** Asks the CA when the certificate should be renewed, and stores the result. */
	async ask(term: LockTerm, isDue: () => boolean): Promise<void> {
		await this.#updateState(() => undefined);
		const { certificate } = this.state().record;
		if (certificate === undefined || !isDue()) return;

		// An operator may request a renewal in the meantime, and the CA's window must not postpone it.
		const withCertificateIfUnchanged = ({ record }: OrderState, next: StoredCertificate) =>
			record.certificate?.id === next.id && record.certificate.renewAtMs === certificate.renewAtMs
				? { ...record, certificate: next }
				: record;

		try {
			const window = await term.authority.renewalWindow(certificate.renewalId ?? "");
			await this.#updateState((state, nowMs) => ({
				...state,
				record: withCertificateIfUnchanged(state, afterWindow(certificate, window, this.#deps.random, nowMs)),
				limits: withoutOutage(state.limits, nowMs),
			}));
		} catch (error) {
			if (!(error instanceof AcmeError) || term.signal.aborted) throw error;
			this.#deps.log.warn(`failed to get renewal information for ${this.#host}: ${error.message}`);
			await this.#updateState((state, nowMs) => ({
				...state,
				record: withCertificateIfUnchanged(state, afterFailedWindowRequest(certificate, error, nowMs)),
				limits: error.scope === "authority" ? afterOutage(state.limits, error, nowMs) : state.limits,
			}));
		}
	}

	/** Stores a certificate. */
	async store(issued: IssuedCertificate, isDue = () => true): Promise<boolean> {
		const key = storeKeys.certificate(this.#host, this.#deps.authority);
		const change = (state: OrderState, nowMs: number) => ({
			...state,
			record: afterCertificate(state.record, shortHash(issued.pem), issued, nowMs),
			limits: withoutOutage(state.limits, nowMs),
		});

		return this.#updateState((state, nowMs) => (isDue() ? change(state, nowMs) : undefined), {
			[key]: this.#deps.secret.seal(issued.pem, key),
		});
	}

	/** Chooses the challenge. Returns undefined if no order should be sent. */
	async #prepare(term: LockTerm): Promise<Challenge | undefined> {
		const { clock, log } = this.#deps;
		try {
			const challenge = await term.prepare(this.#host, this.state().record.failures !== undefined);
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

	/** Stores a token with the open order, where every balancer picks it up. */
	async #serve(token: string): Promise<void> {
		await this.#updateState((state) => {
			const { order } = state.record;
			return order && { ...state, record: { ...state.record, order: { ...order, tokens: [token] } } };
		});
	}

	async #finish(term: LockTerm, before: HostRecord, start: () => Promise<StartedOrder>): Promise<void> {
		const { log } = this.#deps;
		try {
			const issued = await term.authority.finish(this.#host, await start(), (token) => this.#serve(token));
			await this.store(issued);
			log.info(`got a certificate for ${this.#host}, which is valid until ${formatUtcTime(issued.notAfterMs)}`);
		} catch (error) {
			if (!(error instanceof AcmeError) || term.signal.aborted) throw error;
			log.warn(`failed to get a certificate for ${this.#host}: ${error.message}`);
			await this.#updateState((state, nowMs) =>
				state.record.certificate?.id === before.certificate?.id ? afterFailure(state, error, before, nowMs) : undefined,
			);
		}
	}

	#updateState(
		change: (state: OrderState, nowMs: number) => OrderState | undefined,
		extraChanges: Changes = {},
	): Promise<boolean> {
		const { records, clock } = this.#deps;
		return records.update([this.#key, this.#limitsKey], () => {
			const state = this.state();
			const next = change(state, clock.nowMs());
			if (next === undefined) return undefined;

			const isSame = JSON.stringify(next.limits) === JSON.stringify(state.limits);
			return { ...extraChanges, [this.#key]: next.record, ...(isSame ? {} : { [this.#limitsKey]: next.limits }) };
		});
	}
}
