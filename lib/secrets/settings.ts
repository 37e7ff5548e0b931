import { join } from "node:path";
import { parseBool } from "../options/flags.ts";
import type { AuthMethod, AutoAuth, ServerLayer, VaultLayer } from "./blocks.ts";
import type { ConnectionSettings, Variables } from "./connection.ts";
import { readCredential } from "./login.ts";

/** The parts of a program's configuration that concern Vault. */
export interface VaultConfig {
	readonly vault: VaultLayer;
	readonly autoAuth: AutoAuth | undefined;
	/** Secrets are read once and never replaced. */
	readonly once: boolean;
	/** The program keeps running after it has fetched the secrets, so tokens and leases must be renewed. */
	readonly keepsRunning: boolean;
	/** The program only shows what it would do (a dry run), so it revokes its leases and does not change any files. */
	readonly dry: boolean;
	/** The program behaves like consul-template or envconsul where it would otherwise differ. */
	readonly compat: boolean;
}

/**
 * Where the token comes from: directly from the configuration or the environment (`text`), from a file that is checked
 * for changes (`file`), or from a login with an auth method (`login`). An empty `text` means that requests carry no
 * token, which works if a proxy adds one.
 */
export type TokenSource =
	| { readonly kind: "text"; readonly text: string }
	| { readonly kind: "file"; readonly path: string }
	| { readonly kind: "login"; readonly method: AuthMethod; readonly jwt?: string | undefined };

export interface VaultSettings extends Omit<VaultConfig, "vault" | "autoAuth"> {
	readonly connection: ConnectionSettings;
	readonly namespace: string;
	readonly userAgent: string;
	readonly source: TokenSource;
	/** The files to which each new token is written. */
	readonly sinks: AutoAuth["sinks"];
	/** Whether the configured token is a wrapping token that must be exchanged for the real one. */
	readonly unwraps: boolean;
	readonly renewsToken: boolean;
	/** How long to wait before reading a secret without a lease again. */
	readonly defaultLeaseMs: number;
	/** The fraction of its lifetime after which a secret that cannot be renewed is replaced. */
	readonly threshold: number;
	/** Whether leases are revoked at exit. */
	readonly revokes: boolean;
	readonly retry: { readonly retriesMax: number; readonly firstMs: number; readonly maxMs: number };
}

/**
 * Fills in a configuration from environment variables and defaults. OpenBao's variables apply where Vault's are not
 * set.
 */
export function vaultSettings({ vault, autoAuth, ...mode }: VaultConfig, variables: Variables): VaultSettings {
	const variable = (name: string) => (variables[`VAULT_${name}`] || variables[`BAO_${name}`])?.trim() || undefined;
	const flag = (name: string) => parseBool(variable(name) ?? "");

	const source = tokenSource(vault, autoAuth, variable, variables["HOME"]);
	const address = vault.address || (variable("AGENT_ADDR") ?? variable("ADDR") ?? "https://127.0.0.1:8200");

	return {
		...mode,
		connection: {
			...connectionSettings("Vault", { ssl: { enabled: true }, ...vault, address }, variable, variables),
			connectionsMax: vault.transport?.max_conns_per_host || 16,
		},
		namespace: vault.namespace ?? variable("NAMESPACE") ?? "",
		userAgent: vault.client_user_agent || "disco",
		source,
		sinks: mode.dry ? [] : (autoAuth?.sinks ?? []),
		unwraps: vault.unwrap_token ?? flag("UNWRAP_TOKEN") ?? false,
		renewsToken: vault.renew_token ?? flag("RENEW_TOKEN") ?? !vault.vault_agent_token_file,
		defaultLeaseMs: vault.default_lease_duration || 300_000,
		threshold: vault.lease_renewal_threshold ?? 0.9,
		revokes: vault.revoke_on_exit === true || (mode.dry && !mode.compat),
		retry: retrySettings(vault, mode),
	};
}

function retrySettings(vault: VaultLayer, mode: Pick<VaultConfig, "once" | "compat">): VaultSettings["retry"] {
	// 0 attempts means no limit.
	const defaultAttempts = mode.once || mode.compat ? 12 : 0;
	const { enabled = true, attempts = defaultAttempts, backoff, max_backoff } = vault.retry ?? {};
	const attemptsLimit = attempts > 0 ? attempts : Number.POSITIVE_INFINITY;

	return { retriesMax: enabled ? attemptsLimit : 0, firstMs: backoff || 250, maxMs: max_backoff || 60_000 };
}

type VariableLookup = (name: string) => string | undefined;

/**
 * Returns the settings for connecting to a server. `variable` looks up the server's environment variables by their name
 * without the prefix, such as `CACERT` for `VAULT_CACERT`.
 */
export function connectionSettings(
	name: string,
	{ address = "", ssl = {}, transport = {} }: ServerLayer,
	variable: VariableLookup,
	variables: Variables,
): ConnectionSettings {
	// Any `ssl` setting turns on TLS, unless `enabled` is false.
	const usesTls = ssl.enabled ?? Object.keys(ssl).length > 0;
	const scheme = usesTls ? "https" : "http";
	const certFile = ssl.cert || variable("CLIENT_CERT");

	return {
		name,
		address: address.includes("://") ? address : `${scheme}://${address}`,
		tls: {
			caFile: ssl.ca_cert || variable("CACERT"),
			caText: ssl.ca_cert_bytes || variable("CACERT_BYTES"),
			caFolder: ssl.ca_path || variable("CAPATH"),
			certFile,
			keyFile: ssl.key || (variable("CLIENT_KEY") ?? certFile),
			serverName: ssl.server_name || variable("TLS_SERVER_NAME"),
			// Example configurations often combine `enabled = false` with `verify = false`. If the address is https://
			// anyway, that must not disable verification.
			verify: ssl.enabled === false || (ssl.verify ?? parseBool(variable("SKIP_VERIFY") ?? "") !== true),
		},
		connectMs: transport.dial_timeout || 10_000,
		idleMs: transport.disable_keep_alives === true ? 0 : transport.idle_conn_timeout || 30_000,
		connectionsMax: Number.POSITIVE_INFINITY,
		variables,
	};
}

/**
 * Chooses the token's source. The configuration comes first, then the environment, `~/.vault-token` and the Kubernetes
 * login.
 */
function tokenSource(
	vault: VaultLayer,
	autoAuth: AutoAuth | undefined,
	variable: VariableLookup,
	home: string | undefined,
): TokenSource {
	if (vault.vault_agent_token_file) return { kind: "file", path: vault.vault_agent_token_file };
	if (vault.token) return { kind: "text", text: vault.token };
	if (autoAuth !== undefined) {
		const { method } = autoAuth;
		if (method.type !== "token_file") return { kind: "login", method };
		return { kind: "file", path: method.config?.token_file_path ?? "" };
	}

	const text = variable("TOKEN") ?? (home ? readHomeToken(home) : "");
	const role = vault.k8s_auth_role_name || variable("K8S_AUTH_ROLE_NAME");
	if (text !== "" || role === undefined) return { kind: "text", text };

	const path = vault.k8s_service_account_token_path || variable("K8S_SERVICE_ACCOUNT_TOKEN_PATH");
	const mount = vault.k8s_service_mount_path || (variable("K8S_SERVICE_MOUNT_PATH") ?? "kubernetes");
	return {
		kind: "login",
		method: { type: "kubernetes", mount_path: mount, config: { role, token_path: path ?? "" } },
		jwt: vault.k8s_service_account_token || variable("K8S_SERVICE_ACCOUNT_TOKEN"),
	};
}

function readHomeToken(home: string): string {
	try {
		return readCredential(join(home, ".vault-token"));
	} catch {
		// The file is optional. If there is no token at all, the first request's error explains where to set one.
		return "";
	}
}
