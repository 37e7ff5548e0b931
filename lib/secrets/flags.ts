import type { FlagSpecs, ParsedFlags } from "../options/flags.ts";
import type { VaultLayer } from "./blocks.ts";

const bool = (usage: string) => ({ kind: "bool", usage }) as const;
const text = (usage: string, placeholder: string) => ({ kind: "string", usage, placeholder }) as const;
const duration = (usage: string) => ({ kind: "duration", usage }) as const;
/** Declares an option that is accepted, but not shown in the help text. */
const hidden = <Kind extends "bool" | "int" | "duration">(kind: Kind) => ({ kind, usage: "", hidden: true }) as const;

/** The options for Vault, which disco-template and disco-env share. */
export const vaultFlags = {
	"vault-addr": text("Address of Vault (default: $VAULT_ADDR or https://127.0.0.1:8200)", "url"),
	"vault-namespace": text("Vault namespace (default: $VAULT_NAMESPACE)", "name"),
	"vault-token": text(
		"Vault token; other users can see it in the process list, so prefer $VAULT_TOKEN or ~/.vault-token",
		"token",
	),
	"vault-agent-token-file": text("File containing the Vault token; reloaded when it changes", "path"),
	"vault-unwrap-token": bool("Unwrap the Vault token before using it"),
	"vault-renew-token": bool("Renew the Vault token (default: true, unless it comes from -vault-agent-token-file)"),
	"vault-k8s-auth-role-name": text("Log in to Vault with this role and the pod's service account", "role"),
	"vault-k8s-service-account-token": text("Service account token to use instead of the token file", "token"),
	"vault-k8s-service-account-token-path": text("File containing the service account token", "path"),
	"vault-k8s-service-mount-path": text("Mount path of the Kubernetes auth method (default: kubernetes)", "path"),
	"vault-default-lease-duration": duration("Maximum time between reads of a secret that has no lease (default: 5m)"),
	"vault-revoke-on-exit": bool("Revoke the leases of secrets before exiting"),
	"vault-client-user-agent": text("User-Agent header for requests to Vault", "text"),
	"vault-retry": bool("Retry failed requests to Vault (default: true)"),
	"vault-retry-attempts": {
		kind: "int",
		usage: "Maximum retries for a secret's first read; 0 means no limit (default: 0, or 12 with -once)",
	},
	"vault-retry-backoff": duration("Delay before the first retry; doubles after each retry (default: 250ms)"),
	"vault-retry-max-backoff": duration("Maximum delay between retries (default: 1m)"),
	"vault-ssl": bool("Use TLS if the Vault address has no scheme (default: true)"),
	"vault-ssl-verify": bool("Verify Vault's certificate (default: true)"),
	"vault-ssl-ca-cert": text("CA certificate for Vault (PEM)", "path"),
	"vault-ssl-ca-path": text("Directory of CA certificates", "path"),
	"vault-ssl-cert": text("Client certificate for Vault (PEM)", "path"),
	"vault-ssl-key": text("Private key for the client certificate (PEM)", "path"),
	"vault-ssl-server-name": text("Server name to expect in Vault's certificate", "name"),
	"vault-transport-dial-keep-alive": hidden("duration"),
	"vault-transport-dial-timeout": hidden("duration"),
	"vault-transport-disable-keep-alives": hidden("bool"),
	"vault-transport-max-conns-per-host": hidden("int"),
	"vault-transport-max-idle-conns-per-host": hidden("int"),
	"vault-transport-tls-handshake-timeout": hidden("duration"),
} as const satisfies FlagSpecs;

/** The configuration keys that cannot be derived from the option's name. */
const irregularKeys: Readonly<Record<string, string>> = { addr: "address", agent_token_file: "vault_agent_token_file" };

/** Converts the options into the equivalent `vault` block: `-vault-ssl-ca-cert` becomes `ssl { ca_cert }`. */
export function vaultFlagsToLayer(values: ParsedFlags<typeof vaultFlags>["values"]): VaultLayer | undefined {
	const layer: Record<string, unknown> = {};

	for (const [flag, value] of Object.entries(values)) {
		if (!Object.hasOwn(vaultFlags, flag)) continue;
		const name = flag.slice("vault-".length).replaceAll("-", "_");
		// Some options belong in a nested block. One that is named like the block itself, such as `-vault-ssl`, sets its
		// `enabled` key.
		const [, block, key = "enabled"] = /^(retry|ssl|transport)(?:_(.+))?$/.exec(name) ?? [];
		if (block === undefined) layer[irregularKeys[name] ?? name] = value;
		else layer[block] = { ...(layer[block] as object | undefined), [key]: value };
	}

	return Object.keys(layer).length === 0 ? undefined : layer;
}
