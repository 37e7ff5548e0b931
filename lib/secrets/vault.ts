import type { Clock, Random, Timer } from "../env/index.ts";
import { errorMessage } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import { type Api, createVaultApi, hasStatus } from "./api.ts";
import { type Connection, type ConnectionSettings, openConnection } from "./connection.ts";
import { FailureLog } from "./failure-log.ts";
import { certificateResult, type Fetched } from "./fetch.ts";
import { isGoneError } from "./lease.ts";
import { ManagedSecret, type SecretDependencies, type SecretListener } from "./managed-secret.ts";
import { Mounts } from "./mounts.ts";
import type { Redactor } from "./redactor.ts";
import { type SecretRequest, secretMembers } from "./request.ts";
import { withRevokedTokenDetection } from "./revoked-token.ts";
import type { VaultSettings } from "./settings.ts";
import { TokenKeeper } from "./token.ts";

/** When a token, lease or certificate expires. */
export interface Expiry {
	readonly Name: string;
	readonly Kind: "token" | "lease" | "certificate";
	/** The time in RFC 3339 format. */
	readonly EndsAt: string;
}

export interface VaultOptions {
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly log: Logger;
	readonly redactor: Redactor;
	readonly connect?: (settings: ConnectionSettings) => Connection;
}

/** How long a secret is kept and renewed after its last use, so that it survives a reload. */
const unusedMsMax = 300_000;
/** Timeout for each revocation request at exit. */
const revokeTimeoutMs = 5_000;
/**
 * Maximum number of leases to remember for revocation at exit. Older ones are forgotten, because they were replaced
 * long ago.
 */
const createdMax = 10_000;

/** Holds the Vault token and secrets of a process, so that they survive configuration reloads. */
export class Vault {
	readonly #options: VaultOptions;
	readonly #deps: { -readonly [Name in keyof SecretDependencies]: SecretDependencies[Name] };
	/** The secrets by request ID. `unused` is the timer that removes a secret after its last listener has left. */
	readonly #secrets = new Map<string, { readonly secret: ManagedSecret; unused?: Timer | undefined }>();
	/** The leases and tokens that Vault has created for us, so that they can be revoked at exit. */
	readonly #created: NonNullable<Fetched["created"]>[] = [];
	#connection: Connection;
	#sinkWrites: Promise<void> = Promise.resolve();

	constructor(settings: VaultSettings, options: VaultOptions) {
		const { clock, random, log } = options;
		this.#options = options;
		this.#connection = this.#connect(mainConnection(settings));

		const plainApi: Api = (path, call) => createVaultApi(this.#connection, this.#deps.settings)(path, call);
		const api = settings.source.kind === "login" ? withRevokedTokenDetection(plainApi) : plainApi;

		const failureLog = new FailureLog(log);
		const token = new TokenKeeper({
			settings,
			api,
			loginApi: (path, call) => this.#withLoginCertificate((login) => login(path, call)),
			clock,
			log,
			failureLog,
			onChange: (next, previousEndMs) => this.#tokenChanged(next, previousEndMs),
		});

		this.#deps = { settings, api, mounts: new Mounts(api), clock, random, log, failureLog, token };
	}

	/**
	 * Applies reloaded settings and marks static secrets to be read again. If the settings require a different token,
	 * changes nothing and returns false.
	 */
	reconfigure(settings: VaultSettings): boolean {
		const identity = ({ connection, namespace, source, unwraps, renewsToken }: VaultSettings) =>
			JSON.stringify([connection.address, namespace, source, unwraps, renewsToken]);
		if (identity(settings) !== identity(this.#deps.settings)) return false;

		this.#deps.settings = settings;
		this.#reconnect();
		for (const { secret } of this.#secrets.values()) secret.markStale();
		return true;
	}

	/** Keeps a configured token renewed even if no secret needs it, because commands may use it. */
	async startTokenRenewal(): Promise<void> {
		const { settings, token, log } = this.#deps;
		if (settings.source.kind === "text" && !settings.renewsToken) return;
		await token.current().catch((error: unknown) => log.debug(`vault.token: ${errorMessage(error)}`));
	}

	/** Passes the values of a secret to the listener until the signal is aborted. */
	async follow(request: SecretRequest, listener: SecretListener, signal: AbortSignal): Promise<void> {
		const certificates = request.kind === "certificate" ? await import("./certificate.ts") : undefined;
		if (signal.aborted) return;

		const { id } = request;
		const { clock, settings } = this.#deps;
		const entry = this.#secrets.get(id) ?? {
			secret: new ManagedSecret(request, this.#deps, (fetched) => this.#recordFetched(id, fetched)),
		};
		const { secret } = entry;
		this.#secrets.set(id, entry);
		entry.unused?.cancel();

		// Reuse a certificate from an earlier run if it is not due for replacement yet.
		if (certificates !== undefined && secret.fetched === undefined) {
			const isNew = false;
			const stored = certificates
				.findStoredCertificates(request)
				.map((cert) => certificateResult(cert, this.#deps, isNew));
			const fresh = stored.find(
				(fetched) => (fetched.lease?.replaceAfterFraction ?? 0) > 0 && !this.#isUsedByOtherSecret(fetched),
			);
			if (fresh !== undefined) secret.accept(fresh);
		}

		signal.addEventListener("abort", () => {
			secret.listeners.delete(listener);
			// With -once, the child process keeps using the secret until it exits, so the secret must not be dropped.
			if (secret.listeners.size > 0 || settings.once) return;

			entry.unused?.cancel();
			entry.unused = clock.after(unusedMsMax, () => {
				this.#secrets.delete(id);
				this.#options.redactor.remove(id);
				void secret.close();
			});
		});

		secret.listen(listener);
	}

	expiries(): readonly Expiry[] {
		const { clock, token } = this.#deps;
		const expiry = (Name: string, Kind: Expiry["Kind"], endMs: number | undefined): Expiry[] =>
			endMs === undefined
				? []
				: [{ Name, Kind, EndsAt: new Date(clock.nowMs() + endMs - clock.monotonicMs()).toISOString() }];

		const secrets = [...this.#secrets].flatMap(([id, { secret }]) =>
			expiry(id, secret.fetched?.kind === "certificate" ? "certificate" : "lease", secret.endMs),
		);
		return [...expiry("vault.token", "token", token.endMs), ...secrets];
	}

	/** Stops all renewals, and resolves when no read is in progress. */
	async stop(): Promise<void> {
		this.#deps.token.close();
		const all = [...this.#secrets.values()];
		for (const { unused } of all) unused?.cancel();
		await Promise.all(all.map(({ secret }) => secret.close()));
	}

	/** Stops all renewals, and revokes the leases if that is configured. Failures are logged. */
	async close(): Promise<void> {
		const { settings, token, clock, log } = this.#deps;
		const stopped = this.stop();

		if (settings.revokes) {
			// Wait, for a limited time, for reads in progress, because they may still create a lease.
			await new Promise<void>((resolve) => {
				const timer = clock.after(revokeTimeoutMs, resolve);
				void stopped.then(() => timer.cancel()).then(resolve);
			});

			// Revoking our login token also revokes its leases, so they need no separate requests. A token that was written
			// to a sink file is not revoked, because other programs use it.
			const ownToken = settings.sinks.length === 0 ? token.loginToken : undefined;
			const isTokenRevoked = ownToken !== undefined && (await this.#revoke({ token: ownToken })) === undefined;
			const results = isTokenRevoked ? [] : await Promise.all(this.#created.map((created) => this.#revoke(created)));
			const failures = results.filter((failure) => failure !== undefined);
			if (failures.length > 0)
				log.warn(`failed to revoke ${failures.length} of ${results.length} leases: ${failures[0]}`);
		}

		await this.#sinkWrites;
		this.#connection.close();
	}

	/** Revokes a lease or token. Returns the reason if that fails, and undefined on success. */
	async #revoke(created: NonNullable<Fetched["created"]>): Promise<string | undefined> {
		const { api, token } = this.#deps;
		const call = {
			token: "token" in created ? created.token : (token.acquired ?? ""),
			data: {},
			timeoutMs: revokeTimeoutMs,
		};
		try {
			if ("token" in created) await api("auth/token/revoke-self", call);
			else {
				// Vault accepts the lease ID in the path or in the body. Try both, because a policy may allow only one of them.
				await api(`sys/leases/revoke/${created.leaseId}`, call).catch((error: unknown) => {
					if (!hasStatus(error, 403)) throw error;
					return api("sys/leases/revoke", { ...call, data: { lease_id: created.leaseId } });
				});
			}
			return undefined;
		} catch (error) {
			return isGoneError(error) ? undefined : errorMessage(error);
		}
	}

	#connect(settings: ConnectionSettings): Connection {
		return (this.#options.connect ?? openConnection)(settings);
	}

	#reconnect(): void {
		this.#connection.close();
		this.#connection = this.#connect(mainConnection(this.#deps.settings));
	}

	/** Runs a login on a separate connection, so that the client certificate is read again. */
	async #withLoginCertificate<T>(run: (api: Api) => Promise<T>): Promise<T> {
		const { settings } = this.#deps;
		const connection = this.#connect({ ...loginConnection(settings), idleMs: 0 });
		// The file may now hold a different certificate. Reconnect, because the main connection must present that same
		// certificate to renew the new token.
		if (methodConfig(settings).client_cert) this.#reconnect();
		return run(createVaultApi(connection, settings)).finally(() => connection.close());
	}

	/** Registers a result's secret parts with the redactor, and remembers its lease for revocation. */
	#recordFetched(id: string, { value, kind, created }: Fetched): void {
		// An array is a list of names, which are not secret.
		if (!Array.isArray(value))
			this.#options.redactor.add(id, value, kind === "certificate" ? [...secretMembers, "Key"] : secretMembers);
		if (created !== undefined && this.#created.push(created) > createdMax) this.#created.shift();
	}

	/**
	 * Returns whether another secret already uses this certificate, such as a request for the same names with a different
	 * key type.
	 */
	#isUsedByOtherSecret({ value }: Fetched): boolean {
		const certPem = (secretValue: unknown) => (secretValue as { readonly Cert?: string } | null | undefined)?.Cert;
		return [...this.#secrets.values()].some(({ secret }) => certPem(secret.fetched?.value) === certPem(value));
	}

	#tokenChanged(token: string, previousEndMs: number | undefined): void {
		const { settings, log } = this.#deps;
		this.#options.redactor.add("vault.token", token);
		for (const { secret } of this.#secrets.values()) secret.tokenChanged(previousEndMs);

		for (const { path, mode } of settings.sinks) {
			this.#sinkWrites = this.#sinkWrites
				.then(async () => (await import("../node/atomic-file.ts")).writeFileAtomic(path, token, { mode }))
				.catch((error: unknown) => log.error(`failed to write the Vault token to ${path}: ${errorMessage(error)}`));
		}
	}
}

/** Returns the `config` block of the auth method, or an empty object if the token does not come from a login. */
function methodConfig({ source }: VaultSettings) {
	return (source.kind === "login" && source.method.config) || {};
}

/** Returns the connection settings for logins, in which the auth method's certificates replace the configured ones. */
function loginConnection(settings: VaultSettings): ConnectionSettings {
	const { ca_cert, client_cert, client_key } = methodConfig(settings);
	const tls = {
		...settings.connection.tls,
		...(ca_cert ? { caFile: ca_cert } : {}),
		...(client_cert ? { certFile: client_cert, keyFile: client_key || client_cert } : {}),
	};
	return { ...settings.connection, tls };
}

/**
 * Returns the connection settings for everything except logins. Vault renews a token from a certificate login only if
 * the client presents the same certificate.
 */
function mainConnection(settings: VaultSettings): ConnectionSettings {
	return methodConfig(settings).client_cert ? loginConnection(settings) : settings.connection;
}
