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
	readonly lasts: boolean;
	/** The program only shows what it would do, so it revokes its leases and leaves files alone. */
	readonly dry: boolean;
	readonly compat: boolean;
}

/** Where the token comes from. An empty `text` means no token, because a proxy may add one. */
export type TokenSource =
	| { readonly kind: "text"; readonly text: string }
	| { readonly kind: "file"; readonly path: string }
	| { readonly kind: "login"; readonly method: AuthMethod; readonly jwt?: string | undefined };

export interface VaultSettings extends Omit<VaultConfig, "vault" | "autoAuth"> {
	readonly connection: ConnectionSettings;
	readonly namespace: string;
	readonly userAgent: string;
	readonly source: TokenSource;
	readonly sinks: AutoAuth["sinks"];
	readonly unwraps: boolean;
	readonly renewsToken: boolean;
	readonly defaultLeaseMs: number;
	readonly threshold: number;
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
	const { enabled = true, attempts = mode.once || mode.compat ? 12 : 0, backoff, max_backoff } = vault.retry ?? {};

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
		retry: {
			retriesMax: !enabled ? 0 : attempts > 0 ? attempts : Number.POSITIVE_INFINITY,
			firstMs: backoff || 250,
			maxMs: max_backoff || 60_000,
		},
	};
}

type Variable = (name: string) => string | undefined;

/**
 * Returns the settings for connecting to a server. `variable` looks up the server's environment variables by their name
 * without the prefix.
 */
export function connectionSettings(
	name: string,
	{ address = "", ssl = {}, transport = {} }: ServerLayer,
	variable: Variable,
	variables: Variables,
): ConnectionSettings {
	const scheme = (ssl.enabled ?? Object.keys(ssl).length > 0) ? "https" : "http";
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
			// Example files combine `enabled = false` with `verify = false`, which must not disable verification.
			verify: ssl.enabled === false || (ssl.verify ?? parseBool(variable("SKIP_VERIFY") ?? "") !== true),
		},
		connectMs: transport.dial_timeout || 10_000,
		idleMs: transport.disable_keep_alives === true ? 0 : transport.idle_conn_timeout || 30_000,
		connectionsMax: Number.POSITIVE_INFINITY,
		variables,
	};
}

function tokenSource(
	vault: VaultLayer,
	autoAuth: AutoAuth | undefined,
	variable: Variable,
	home: string | undefined,
): TokenSource {
	if (vault.vault_agent_token_file) return { kind: "file", path: vault.vault_agent_token_file };
	if (vault.token) return { kind: "text", text: vault.token };
	if (autoAuth !== undefined) {
		const { method } = autoAuth;
		if (method.type !== "token_file") return { kind: "login", method };
		return { kind: "file", path: method.config?.token_file_path ?? "" };
	}

	const text = variable("TOKEN") ?? (home ? homeToken(home) : "");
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

function homeToken(home: string): string {
	try {
		return readCredential(join(home, ".vault-token"));
	} catch {
		// The file is optional. If there is no token at all, the first request's error explains where to set one.
		return "";
	}
}
