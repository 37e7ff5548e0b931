import { backoffMs, withJitter } from "../async/backoff.ts";
import type { Timer } from "../env/index.ts";
import { DiscoError, type ErrorCode, errorCode, errorMessage } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import type { FailureLog } from "./failure-log.ts";
import { type FetchDependencies, type Fetched, fetchSecret } from "./fetch.ts";
import { type Grant, type Lease, LeaseKeeper } from "./lease.ts";
import type { SecretRequest } from "./request.ts";
import type { TokenKeeper } from "./token.ts";

/** Receives the values of a secret. */
export interface SecretListener {
	/**
	 * Called with each new value. `previousEndMs` is the monotonic time at which the previous value expires, or undefined
	 * if it does not expire.
	 */
	onValue(value: unknown, previousEndMs: number | undefined): void;
	/** Called after a failure that will be retried. The failure has already been logged. */
	onTransientError(error: DiscoError): void;
	/** Called when we give up on the secret. */
	onFailure(error: DiscoError): void;
}

export interface SecretDependencies extends FetchDependencies {
	readonly token: TokenKeeper;
	readonly failureLog: FailureLog;
	readonly log: Logger;
}

/** Errors that only a configuration change can fix. */
const permanentErrorCodes: ReadonlySet<string> = new Set<ErrorCode>(["ADDRESS_INVALID", "PROXY_INVALID"]);
/** Errors after which `-once` does not retry. */
const loginErrorCodes: ReadonlySet<string> = new Set<ErrorCode>([
	"VAULT_LOGIN_REFUSED",
	"VAULT_TOKEN_INVALID",
	"TLS_FILE_UNREADABLE",
]);
/** The minimum time between two fetches, regardless of the lifetime that Vault reports. */
const fetchGapMs = 500;

/**
 * Manages one secret: fetches it, renews its lease, and replaces it before it expires. Without listeners, it is renewed
 * but not replaced.
 */
export class ManagedSecret {
	readonly request: SecretRequest;
	readonly listeners = new Set<SecretListener>();
	readonly #deps: SecretDependencies;
	readonly #onFetched: (fetched: Fetched) => void;
	/** The listeners that have already received a value. */
	readonly #notified = new WeakSet<SecretListener>();
	#fetched: Fetched | undefined;
	#fetchedAtMs = Number.NEGATIVE_INFINITY;
	#lease: LeaseKeeper | undefined;
	/**
	 * When the token that created the lease expires, which also ends the lease. It is set only after another token has
	 * replaced that one.
	 */
	#tokenEndMs: number | undefined;
	#needsFetch = true;
	#loading: Promise<void> | undefined;
	// The number of consecutive failed fetches.
	#failures = 0;
	#timer: Timer | undefined;
	#isClosed = false;

	/** `onFetched` is called with each result before the listeners are notified. */
	constructor(request: SecretRequest, deps: SecretDependencies, onFetched: (fetched: Fetched) => void) {
		this.request = request;
		this.#deps = deps;
		this.#onFetched = onFetched;
	}

	get fetched(): Fetched | undefined {
		return this.#fetched;
	}

	/** The monotonic time at which the secret expires, or undefined if it does not. */
	get endMs(): number | undefined {
		return this.#fetched?.kind === "static" ? undefined : (this.#lease?.endMs ?? this.#fetched?.lease?.endMs);
	}

	listen(listener: SecretListener): void {
		this.listeners.add(listener);
		if (this.#needsFetch) this.#fetchIfNeeded();
		else this.#deliverValue(listener, undefined);
	}

	#deliverValue(listener: SecretListener, previousEndMs: number | undefined): void {
		this.#notified.add(listener);
		listener.onValue(this.#fetched?.value, previousEndMs);
	}

	/** Makes the next listener wait for a fresh value, provided that reading again has no side effects. */
	markStale(): void {
		const { kind } = this.request;
		if (this.#fetched?.kind === "static" && (kind === "read" || kind === "list")) this.#needsFetch = true;
	}

	/**
	 * Handles a new token. Fetches the secret again if its lease expires together with the previous token, or if a fetch
	 * is still needed, for example because that token could not read it.
	 */
	tokenChanged(previousEndMs: number | undefined): void {
		if (this.#fetched?.created !== undefined && !this.#deps.settings.once) {
			this.#tokenEndMs ??= previousEndMs;
			this.#needsFetch = true;
		}
		if (this.#needsFetch) this.#fetchIfNeeded();
	}

	/** Stops all timers, and resolves when no request is in progress. */
	async close(): Promise<void> {
		this.#isClosed = true;
		this.#timer?.cancel();
		this.#lease?.stop();
		this.#deps.failureLog.forget(this.request.id);
		await this.#loading;
	}

	/** Stores a fetched result, schedules its renewal and notifies the listeners. */
	accept(fetched: Fetched): void {
		const { clock, settings, failureLog, log } = this.#deps;
		const { id } = this.request;
		const expiryTimesMs = [this.endMs, this.#tokenEndMs].filter((end) => end !== undefined);
		const isFirst = this.#fetched === undefined;

		this.#lease?.stop();
		this.#lease = undefined;
		this.#tokenEndMs = undefined;
		this.#fetched = fetched;
		this.#fetchedAtMs = clock.monotonicMs();
		this.#needsFetch = false;
		this.#failures = 0;

		this.#onFetched(fetched);
		if (this.#isClosed) return;

		failureLog.succeeded(id);
		for (const warning of fetched.warnings ?? [])
			log[isFirst ? "warn" : "debug"](`${id}: warning from Vault: ${warning}`);
		if (fetched.lease !== undefined && settings.keepsRunning) this.#maintainLease(fetched, fetched.lease);
		for (const listener of this.listeners)
			this.#deliverValue(listener, expiryTimesMs.length > 0 ? Math.min(...expiryTimesMs) : undefined);
	}

	#maintainLease({ created, kind }: Fetched, lease: Lease): void {
		const { clock, settings, failureLog, log } = this.#deps;
		const { id } = this.request;

		this.#lease = new LeaseKeeper(lease, {
			clock,
			canReplace: !settings.once,
			renew: ({ longestGrantMs }, timeoutMs) => this.#renew(created, Math.round(longestGrantMs / 1000), timeoutMs),
			onRenewal(error) {
				if (error === undefined) failureLog.succeeded(id);
				else failureLog.failed(id, error, "the lease was not renewed");
			},
			onExpiring: () => {
				// With -once, the secret is never replaced. A static secret does not actually expire, so it needs no warning.
				if (settings.once) {
					if (kind !== "static") log.warn(`${id}: the secret expires soon and will not be replaced, because of -once`);
					return;
				}
				this.#needsFetch = true;
				this.#scheduleFetch(this.#fetchedAtMs + fetchGapMs - clock.monotonicMs());
			},
		});
	}

	/** Renews the token or lease that Vault created for this secret. `increment` is the requested duration in seconds. */
	async #renew(created: Fetched["created"], increment: number, timeoutMs: number): Promise<Grant> {
		const { api, token } = this.#deps;
		const response =
			created !== undefined && "token" in created
				? (await api("auth/token/renew-self", { token: created.token, data: { increment }, timeoutMs }))?.auth
				: await api("sys/leases/renew", {
						token: await token.current(),
						data: { lease_id: created?.leaseId, increment },
						timeoutMs,
					});
		return { seconds: response?.lease_duration ?? 0, renewable: response?.renewable ?? false };
	}

	#scheduleFetch(delayMs: number): void {
		this.#timer?.cancel();
		this.#timer = this.#deps.clock.after(Math.max(0, delayMs), () => this.#fetchIfNeeded());
	}

	#fetchIfNeeded(): void {
		if (this.#loading !== undefined || this.listeners.size === 0 || this.#isClosed || !this.#needsFetch) return;
		this.#timer?.cancel();
		// Start the fetch in a microtask, so that `#pendingFetch` is set first. Acquiring the first token calls
		// `tokenChanged` synchronously, which would otherwise start a second fetch.
		this.#loading = Promise.resolve().then(() => this.#fetch());
	}

	async #fetch(): Promise<void> {
		const keeper = this.#deps.token;

		let token: string | undefined;
		let fetched: Fetched;
		try {
			token = await keeper.current();
			fetched = await fetchSecret(this.request, token, this.#deps);
		} catch (error) {
			this.#loading = undefined;
			if (this.#isClosed) return;

			// If the token has been replaced in the meantime, retry immediately with the new one.
			if (token !== undefined) keeper.handleRequestError(token, error);
			const hasNewToken = token !== undefined && keeper.acquired !== undefined && keeper.acquired !== token;
			if (hasNewToken) this.#fetchIfNeeded();
			else
				this.#handleFailure(error instanceof DiscoError ? error : new DiscoError("VAULT_FAILED", errorMessage(error)));
			return;
		}

		this.#loading = undefined;
		this.accept(fetched);
		// If the token was replaced during the request, a lease that was just created belongs to the previous token.
		if (keeper.acquired !== token) this.tokenChanged(undefined);
	}

	#handleFailure(error: DiscoError): void {
		const { settings, failureLog, random, clock } = this.#deps;
		const { id } = this.request;
		const { retriesMax, firstMs, maxMs } = settings.retry;
		const retries = this.#failures++;

		// Give up only before the first value, or in compatibility mode. Once a value has arrived, the program has files or
		// a child process that must survive any outage.
		const mayGiveUp = this.#fetched === undefined || settings.compat;
		if (mayGiveUp && (retries >= retriesMax || this.#isPermanent(error))) {
			const suffix = retries > 0 ? ` (exceeded maximum retries: ${retries})` : "";
			const failure = new DiscoError(error.code, `${id}: ${error.message}${suffix}`, { retryable: error.retryable });
			this.#failures = 0;
			for (const listener of this.listeners) listener.onFailure(failure);
			this.listeners.clear();
			return;
		}

		failureLog.failed(id, error, "retrying");
		// While the current value is still valid, retry after at most half of its remaining lifetime.
		const leftMs = (this.endMs ?? 0) - clock.monotonicMs();
		const limitMs = leftMs > 0 ? Math.min(maxMs, Math.max(firstMs, leftMs / 2)) : maxMs;
		this.#scheduleFetch(withJitter(backoffMs({ firstMs, maxMs: limitMs }, retries + 1), 1 / 4, random));

		for (const listener of this.listeners) {
			// A listener that was added by a reload has no value yet, so give it the last one that we have.
			if (this.#fetched !== undefined && !this.#notified.has(listener)) this.#deliverValue(listener, undefined);
			listener.onTransientError(error);
		}
	}

	#isPermanent(error: DiscoError): boolean {
		const { once, source } = this.#deps.settings;
		const code = errorCode(error) ?? "";
		// A token that is specified as text cannot change while the program runs.
		const isFixedTokenInvalid = code === "VAULT_TOKEN_INVALID" && source.kind === "text";
		return permanentErrorCodes.has(code) || (once && loginErrorCodes.has(code)) || isFixedTokenInvalid;
	}
}
