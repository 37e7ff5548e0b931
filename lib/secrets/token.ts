import { Backoff } from "../async/backoff.ts";
import { formatDuration } from "../duration.ts";
import type { Clock, Timer } from "../env/index.ts";
import { DiscoError, errorCode } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import { type Api, hasStatus } from "./api.ts";
import type { FailureLog } from "./failure-log.ts";
import { createLease, type Grant, isGone, LeaseKeeper } from "./lease.ts";
import { type Auth, Login, parseVaultToken, readCredential, unwrap } from "./login.ts";
import type { VaultSettings } from "./settings.ts";

/** The name of the token in log lines. */
const subject = "vault.token";
/** How often to check the token file. */
const filePollMs = 1_000;
/** The delay before a token's lifetime is looked up, if that is not urgent. */
const examineAfterMs = 1_000;
const retryDelay = { firstMs: 250, maxMs: 15_000 };

export interface TokenOptions {
	readonly settings: VaultSettings;
	readonly api: Api;
	/** The API for logins, which may use another client certificate. */
	readonly loginApi: Api;
	readonly clock: Clock;
	readonly log: Logger;
	readonly causes: FailureLog;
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
		const { source, dry, lasts } = options.settings;
		if (source.kind === "login") this.#login = new Login(source.method, source.jwt, !dry);
		if (source.kind === "file" && lasts) this.#pollFile();
	}

	/** The monotonic time at which the token expires, or undefined if it never does or that is unknown. */
	get endMs(): number | undefined {
		return this.#lease?.endMs;
	}

	/** The token, if this program created it by logging in. */
	get own(): string | undefined {
		return this.#login === undefined ? undefined : this.#token;
	}

	/** The current token, if one has been acquired. */
	get known(): string | undefined {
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
	refused(token: string, error: unknown): void {
		if (token !== this.#token || !hasStatus(error, 403)) return;
		if (this.#options.settings.source.kind === "file") this.#readFileAgain();
		else if (this.#login !== undefined && isGone(error)) this.#token = undefined;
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
		const { causes } = this.#options;
		this.#acquire().then(
			() => causes.forget("vault.token-file"),
			(error: unknown) => causes.failed("vault.token-file", error, "waiting for a new token in the file"),
		);
	}

	#acquire(): Promise<string> {
		this.#acquiring ??= this.#fromSource().finally(() => {
			this.#acquiring = undefined;
		});
		return this.#acquiring;
	}

	async #fromSource(): Promise<string> {
		const { settings, api, loginApi, clock } = this.#options;
		const { source } = settings;
		const askedAtMs = clock.monotonicMs();
		if (source.kind === "login") {
			const auth = await (this.#login as Login).logIn(loginApi);
			return this.#use(auth.client_token, { auth, askedAtMs });
		}

		const text = source.kind === "file" ? readCredential(source.path) : source.text;
		// If the text is unchanged, repeat the previous result, because a wrapping token can be unwrapped only once.
		if (text === this.#lastRead?.text) {
			if (this.#lastRead.error !== undefined) throw this.#lastRead.error;
			return this.#token ?? "";
		}

		try {
			const given = parseVaultToken(text);
			const token = settings.unwraps && given !== "" ? (await unwrap(api, given))?.auth?.client_token : given;
			if (token === undefined)
				throw new DiscoError("VAULT_TOKEN_INVALID", "unwrapping the Vault token did not return a token");
			this.#lastRead = { text };
			return token === this.#token ? token : this.#use(token);
		} catch (error) {
			if (errorCode(error) === "VAULT_TOKEN_INVALID") this.#lastRead = { text, error };
			throw error;
		}
	}

	/** Makes this the current token, starts tracking its lifetime, and reports the change. */
	#use(token: string, login?: { readonly auth: Auth; readonly askedAtMs: number }): string {
		const { settings, onChange } = this.#options;
		const previousEndMs = this.endMs;
		this.#lease?.stop();
		this.#lease = undefined;
		this.#retry?.cancel();
		this.#token = token;

		if (settings.lasts && token !== "" && !this.#isClosed) {
			const { renewsToken, compat, source } = settings;
			if (login !== undefined) {
				const { lease_duration: seconds, renewable } = login.auth;
				this.#maintainLease(token, { seconds, renewable: renewable && renewsToken }, login.askedAtMs);
			} else if (renewsToken || (source.kind === "text" && !compat)) {
				// A token that we do not renew is tracked too, so that we can warn before it expires.
				const examine = () => this.#runWithRetries(() => this.#examine(token));
				// Delay the request unless renewal is certainly needed. A command that exits immediately then never makes it,
				// and the secrets are fetched first.
				if (renewsToken && !settings.once) examine();
				else this.#retry = this.#options.clock.after(examineAfterMs, examine);
			}
		}

		onChange(token, previousEndMs);
		return token;
	}

	/** Retries a task until it succeeds or the token is replaced. */
	#runWithRetries(task: () => Promise<unknown>, backoff = new Backoff(retryDelay)): void {
		const { clock, causes } = this.#options;
		const token = this.#token;
		task().then(
			() => causes.succeeded(subject),
			(error: unknown) => {
				if (this.#isClosed || this.#token !== token) return;
				causes.failed(subject, error, "retrying");
				this.#retry = clock.after(backoff.nextMs(), () => this.#runWithRetries(task, backoff));
			},
		);
	}

	/** Determines the lifetime of a token that did not come from our own login, and starts tracking its lease. */
	async #examine(token: string): Promise<void> {
		const { clock, settings, log } = this.#options;
		const askedAtMs = clock.monotonicMs();
		try {
			const grant = await this.#renew(token);
			if (token === this.#token && !this.#isClosed) this.#maintainLease(token, grant, askedAtMs);
		} catch (error) {
			if (!hasStatus(error, 400, 403, 404)) throw error;
			log[settings.renewsToken ? "warn" : "debug"](`${subject}: ${error.message}; the token will not be renewed`);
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

	#maintainLease(token: string, grant: Grant, askedAtMs: number): void {
		const { clock, causes, log, settings } = this.#options;
		// A token without a duration never expires.
		if (!(grant.seconds > 0)) return;

		const replaceAfterFraction = 0.8;
		this.#lease = new LeaseKeeper(createLease(grant, askedAtMs, replaceAfterFraction), {
			clock,
			canReplace: this.#login !== undefined,
			renew: (_lease, timeoutMs) => this.#renew(token, timeoutMs),
			onRenewal: (error) =>
				error === undefined ? causes.succeeded(subject) : causes.failed(subject, error, "retrying"),
			onEnding: () => {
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
				log.warn(`${subject}: the Vault token ${expiry}, and it cannot be extended; ${advice}`);
			},
		});
	}
}
