import { Backoff } from "../async/backoff.ts";
import { formatDuration } from "../duration.ts";
import type { Clock, Timer } from "../env/index.ts";
import { DiscoError, errorCode } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import { type Api, hasStatus } from "./api.ts";
import type { FailureLog } from "./failure-log.ts";
import { createLease, type Grant, isGoneError, LeaseKeeper } from "./lease.ts";
import { type Auth, Login, parseVaultToken, readCredential, unwrap } from "./login.ts";
import type { VaultSettings } from "./settings.ts";

/** The name of the token in log lines. */
const logSubject = "vault.token";
/** How often to check the token file. */
const filePollMs = 1_000;
/** The delay before a token's lifetime is looked up, if that is not urgent. */
const lookupDelayMs = 1_000;
const retryDelay = { firstMs: 250, maxMs: 15_000 };

export interface TokenOptions {
	readonly settings: VaultSettings;
	readonly api: Api;
	/** The API for logins, which may use another client certificate. */
	readonly loginApi: Api;
	readonly clock: Clock;
	readonly log: Logger;
	readonly failureLog: FailureLog;
	/** Called with each new token, and with the expiry time of the previous one if that is known. */
	readonly onChange: (token: string, previousEndMs: number | undefined) => void;
}

/** Obtains the token from its source, renews it, and replaces it when the source provides a new one. */
export class TokenKeeper {
	readonly #options: TokenOptions;
	readonly #login: Login | undefined;
	#token: string | undefined;
	/** The text last read from the source, which may be a wrapping token, and the error if it was unusable. */
	#lastRead: { readonly text: string; readonly error?: unknown } | undefined;
	#acquiring: Promise<string> | undefined;
	#lease: LeaseKeeper | undefined;
	#retry: Timer | undefined;
	#poll: Timer | undefined;
	#isClosed = false;

	constructor(options: TokenOptions) {
		this.#options = options;
		const { source, dry, keepsRunning } = options.settings;
		if (source.kind === "login") this.#login = new Login(source.method, source.jwt, !dry);
		if (source.kind === "file" && keepsRunning) this.#pollFile();
	}

	/** The monotonic time at which the token expires, or undefined if it never does or that is unknown. */
	get endMs(): number | undefined {
		return this.#lease?.endMs;
	}

	/** The token, if this program created it by logging in. */
	get loginToken(): string | undefined {
		return this.#login === undefined ? undefined : this.#token;
	}

	/** The current token, if one has been acquired. */
	get acquired(): string | undefined {
		return this.#token;
	}

	/** Returns the token, and acquires one first if necessary. */
	async current(): Promise<string> {
		return this.#token ?? this.#acquire();
	}

	/**
	 * Handles a request with this token that has failed. After a 403, a token file is read again. A token from a login is
	 * dropped if Vault no longer recognizes it, so that the next request logs in again.
	 */
	handleRequestError(token: string, error: unknown): void {
		if (token !== this.#token || !hasStatus(error, 403)) return;
		if (this.#options.settings.source.kind === "file") this.#readFileAgain();
		else if (this.#login !== undefined && isGoneError(error)) this.#token = undefined;
	}

	close(): void {
		this.#isClosed = true;
		this.#lease?.stop();
		this.#retry?.cancel();
		this.#poll?.cancel();
	}

	#pollFile(): void {
		this.#poll = this.#options.clock.after(filePollMs, () => {
			this.#pollFile();
			this.#readFileAgain();
		});
	}

	#readFileAgain(): void {
		const { failureLog } = this.#options;
		this.#acquire().then(
			() => failureLog.forget("vault.token-file"),
			(error: unknown) => failureLog.failed("vault.token-file", error, "waiting for a new token in the file"),
		);
	}

	#acquire(): Promise<string> {
		this.#acquiring ??= this.#acquireFromSource().finally(() => {
			this.#acquiring = undefined;
		});
		return this.#acquiring;
	}

	async #acquireFromSource(): Promise<string> {
		const { settings, api, loginApi, clock } = this.#options;
		const { source } = settings;
		const requestedAtMs = clock.monotonicMs();
		if (source.kind === "login") {
			const auth = await (this.#login as Login).logIn(loginApi);
			return this.#activate(auth.client_token, { auth, requestedAtMs });
		}

		const text = source.kind === "file" ? readCredential(source.path) : source.text;
		// If the text is unchanged, repeat the previous result, because a wrapping token can be unwrapped only once.
		if (text === this.#lastRead?.text) {
			if (this.#lastRead.error !== undefined) throw this.#lastRead.error;
			return this.#token ?? "";
		}

		try {
			const parsed = parseVaultToken(text);
			const token = settings.unwraps && parsed !== "" ? (await unwrap(api, parsed))?.auth?.client_token : parsed;
			if (token === undefined)
				throw new DiscoError("VAULT_TOKEN_INVALID", "unwrapping the Vault token did not return a token");
			this.#lastRead = { text };
			return token === this.#token ? token : this.#activate(token);
		} catch (error) {
			if (errorCode(error) === "VAULT_TOKEN_INVALID") this.#lastRead = { text, error };
			throw error;
		}
	}

	/** Makes this the current token, starts tracking its lifetime, and reports the change. */
	#activate(token: string, login?: { readonly auth: Auth; readonly requestedAtMs: number }): string {
		const { settings, onChange } = this.#options;
		const previousEndMs = this.endMs;
		this.#lease?.stop();
		this.#lease = undefined;
		this.#retry?.cancel();
		this.#token = token;

		if (settings.keepsRunning && token !== "" && !this.#isClosed) {
			const { renewsToken, compat, source } = settings;
			if (login !== undefined) {
				const { lease_duration: seconds, renewable } = login.auth;
				this.#maintainLease(token, { seconds, renewable: renewable && renewsToken }, login.requestedAtMs);
			} else if (renewsToken || (source.kind === "text" && !compat)) {
				// A token that we do not renew is tracked too, so that we can warn before it expires.
				const startTracking = () => this.#runWithRetries(() => this.#trackLifetime(token));
				// Delay the request unless renewal is certainly needed. A command that exits immediately then never makes it,
				// and the secrets are fetched first.
				if (renewsToken && !settings.once) startTracking();
				else this.#retry = this.#options.clock.after(lookupDelayMs, startTracking);
			}
		}

		onChange(token, previousEndMs);
		return token;
	}

	/** Retries a task until it succeeds or the token is replaced. */
	#runWithRetries(task: () => Promise<unknown>, backoff = new Backoff(retryDelay)): void {
		const { clock, failureLog } = this.#options;
		const token = this.#token;
		task().then(
			() => failureLog.succeeded(logSubject),
			(error: unknown) => {
				if (this.#isClosed || this.#token !== token) return;
				failureLog.failed(logSubject, error, "retrying");
				this.#retry = clock.after(backoff.nextMs(), () => this.#runWithRetries(task, backoff));
			},
		);
	}

	/** Determines the lifetime of a token that did not come from our own login, and starts tracking its lease. */
	async #trackLifetime(token: string): Promise<void> {
		const { clock, settings, log } = this.#options;
		const requestedAtMs = clock.monotonicMs();
		try {
			const grant = await this.#renew(token);
			if (token === this.#token && !this.#isClosed) this.#maintainLease(token, grant, requestedAtMs);
		} catch (error) {
			if (!hasStatus(error, 400, 403, 404)) throw error;
			log[settings.renewsToken ? "warn" : "debug"](`${logSubject}: ${error.message}; the token will not be renewed`);
		}
	}

	/**
	 * Renews the token. If renewal is disabled or impossible, looks up its remaining lifetime instead, because another
	 * program may be renewing it.
	 */
	async #renew(token: string, timeoutMs?: number): Promise<Grant> {
		const { api, settings } = this.#options;
		if (settings.renewsToken) {
			const response = await api("auth/token/renew-self", { token, data: {}, timeoutMs }).catch((error: unknown) => {
				// Vault returns this status for root tokens, batch tokens and other non-renewable tokens.
				if (!hasStatus(error, 400)) throw error;
			});
			if (response?.auth) return { seconds: response.auth.lease_duration, renewable: response.auth.renewable };
		}

		const { ttl = 0, renewable } = (await api("auth/token/lookup-self", { token, timeoutMs }))?.data ?? {};
		return { seconds: Number(ttl), renewable: renewable === true };
	}

	#maintainLease(token: string, grant: Grant, requestedAtMs: number): void {
		const { clock, failureLog, log, settings } = this.#options;
		// A token without a duration never expires.
		if (!(grant.seconds > 0)) return;

		const replaceAfterFraction = 0.8;
		this.#lease = new LeaseKeeper(createLease(grant, requestedAtMs, replaceAfterFraction), {
			clock,
			canReplace: this.#login !== undefined,
			renew: (_lease, timeoutMs) => this.#renew(token, timeoutMs),
			onRenewal: (error) =>
				error === undefined ? failureLog.succeeded(logSubject) : failureLog.failed(logSubject, error, "retrying"),
			onExpiring: () => {
				if (this.#login !== undefined) {
					this.#runWithRetries(() => this.#acquire());
					return;
				}

				const leftMs = Math.round(((this.endMs ?? 0) - clock.monotonicMs()) / 1000) * 1000;
				const expiry = leftMs > 0 ? `expires in ${formatDuration(leftMs)}, together with its leases` : "has expired";
				const advice =
					settings.source.kind === "file"
						? "write a new token to the token file"
						: "restart with a new token, or use auto_auth";
				log.warn(`${logSubject}: the Vault token ${expiry}, and it cannot be extended; ${advice}`);
			},
		});
	}
}
