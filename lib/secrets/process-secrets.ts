import type { Clock, Random } from "../env/index.ts";
import { DiscoError, errorMessage } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import type { Variables } from "./connection.ts";
import type { SecretListener } from "./managed-secret.ts";
import { Redactor } from "./redactor.ts";
import type { SecretRequest } from "./request.ts";
import type { VaultConfig } from "./settings.ts";
import type { Expiry, Vault } from "./vault.ts";

interface Options {
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly log: Logger;
	readonly variables: Variables;
}

/** Manages the secrets of a process. The Vault client is loaded only when the first secret is needed. */
export class ProcessSecrets {
	readonly redactor = new Redactor();
	/** The program's logger, wrapped so that it never shows a secret. */
	readonly log: Logger;
	readonly #options: Options;
	#config: VaultConfig;
	/** The Vault client for `#config`, created on first use. */
	#activeVault: Promise<Vault> | undefined;
	/**
	 * One Vault client for each server and token configured so far. The last one is active. The earlier ones are kept so
	 * that their leases can be revoked at exit.
	 */
	readonly #vaults: Vault[] = [];

	constructor(config: VaultConfig, options: Options) {
		this.#config = config;
		this.#options = options;
		this.log = this.redactor.guard(options.log);
	}

	/**
	 * Applies a reloaded configuration. The token and leases are kept, unless it specifies a different Vault or token.
	 */
	configure(config: VaultConfig): void {
		this.#config = config;
		this.#activeVault = undefined;
	}

	/**
	 * Starts renewing the token if the configuration itself specifies a Vault or a login. Environment variables alone do
	 * not start anything.
	 */
	startTokenRenewal(): void {
		const { vault, autoAuth, keepsRunning, dry } = this.#config;
		const isConfigured = autoAuth !== undefined || (vault.renew_token ?? Boolean(vault.address || vault.token));
		if (!isConfigured || !keepsRunning || dry || vault.enabled === false) return;

		this.#open()
			.then((opened) => opened.startTokenRenewal())
			.catch((error: unknown) => this.log.warn(`vault.token: ${errorMessage(error)}`));
	}

	/**
	 * Passes the values of a secret to the listener until the signal is aborted. The listener is never called
	 * synchronously.
	 */
	follow(request: SecretRequest, listener: SecretListener, signal: AbortSignal): void {
		this.#open()
			.then((vault) => vault.follow(request, listener, signal))
			.catch((error: unknown) =>
				listener.onFailure(new DiscoError("VAULT_FAILED", `${request.id}: ${errorMessage(error)}`)),
			);
	}

	expiries(): readonly Expiry[] {
		return (this.#vaults.at(-1)?.expiries() ?? []).map((expiry) => ({
			...expiry,
			Name: this.redactor.redact(expiry.Name),
		}));
	}

	/** Stops the renewals, and revokes the leases if that is configured. Call it after the child has exited. */
	async close(): Promise<void> {
		await Promise.all(this.#vaults.splice(0).map((vault) => vault.close()));
	}

	/** Returns the Vault client for the current configuration, reusing the previous one if possible. */
	#open(): Promise<Vault> {
		this.#activeVault ??= import("./index.ts").then(({ Vault, vaultSettings }) => {
			const settings = vaultSettings(this.#config, this.#options.variables);
			const last = this.#vaults.at(-1);
			if (last?.reconfigure(settings) === true) return last;

			void last?.stop();
			const vault = new Vault(settings, { ...this.#options, log: this.log, redactor: this.redactor });
			this.#vaults.push(vault);
			return vault;
		});
		return this.#activeVault;
	}
}
