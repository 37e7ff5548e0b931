/**
 * The `vault`, `auto_auth` and `nomad` blocks of configuration files. This module is loaded on every start, so it must
 * not import any client.
 */
import { type Decoded, type Field, field, invalidValue } from "../hcl/index.ts";

const { bool, durationMs, int, object, text } = field;

export const retryBlock = object({ enabled: bool, attempts: int, backoff: durationMs, max_backoff: durationMs });

export const sslBlock = object({
	enabled: bool,
	verify: bool,
	cert: text,
	key: text,
	ca_cert: text,
	ca_cert_bytes: text,
	ca_path: text,
	server_name: text,
});

export const transportBlock = object({
	dial_keep_alive: durationMs,
	dial_timeout: durationMs,
	disable_keep_alives: bool,
	idle_conn_timeout: durationMs,
	max_conns_per_host: int,
	max_idle_conns: int,
	max_idle_conns_per_host: int,
	tls_handshake_timeout: durationMs,
});

/** The fields that the `vault` and `nomad` blocks have in common. */
const serverFields = {
	address: text,
	enabled: bool,
	namespace: text,
	token: text,
	retry: retryBlock,
	ssl: sslBlock,
	transport: transportBlock,
};

const threshold = field.parsed((input) => {
	const fraction = Number(input);
	return fraction > 0 && fraction <= 1 ? fraction : undefined;
}, "a number above 0 and up to 1, such as 0.9");

const vault = {
	...serverFields,
	vault_agent_token_file: text,
	renew_token: bool,
	unwrap_token: bool,
	client_user_agent: text,
	default_lease_duration: durationMs,
	lease_renewal_threshold: threshold,
	k8s_auth_role_name: text,
	k8s_service_account_token: text,
	k8s_service_account_token_path: text,
	k8s_service_mount_path: text,
	revoke_on_exit: bool,
	/** Old versions of consul-template had this key, and copied files still contain it. It has no effect. */
	grace: durationMs,
};
const nomad = { ...serverFields, auth_username: text, auth_password: text };

export const vaultBlock = object(vault);
export const nomadBlock = object(nomad);
/** A layer holds the settings from one configuration file or from the command line, before they are merged. */
export type ServerLayer = Decoded<typeof serverFields>;
export type VaultLayer = Decoded<typeof vault>;
export type NomadLayer = Decoded<typeof nomad>;

/**
 * Decodes blocks that specify their type either as a label (`method "jwt" { }`) or with a `type` key, as Vault Agent
 * does.
 */
function typedBlocks<T extends { readonly type?: string }>(block: Field<T>): Field<readonly T[]> {
	return {
		decode: (entries, path) =>
			entries
				.flatMap(({ value }) => (value.kind === "list" ? value.items : [value]))
				.map((value) => {
					// The parser represents `method "jwt" { ... }` as an object whose only key is the label.
					const [label, extra] = value.kind === "object" ? value.entries : [];
					const isLabelled = label !== undefined && extra === undefined && !/^(?:type|config)$/.test(label.key);
					if (isLabelled) return { ...block.decode([label], path), type: label.key };
					return block.decode([{ key: "", at: value.at, value }], path);
				}),
	};
}

const method = {
	type: text,
	mount_path: text,
	namespace: text,
	config: object({
		role: text,
		role_id_file_path: text,
		secret_id_file_path: text,
		secret_id_response_wrapping_path: text,
		remove_secret_id_file_after_reading: bool,
		token_path: text,
		path: text,
		remove_jwt_after_reading: bool,
		name: text,
		ca_cert: text,
		client_cert: text,
		client_key: text,
		token_file_path: text,
	}),
};
export type AuthMethod = Decoded<typeof method>;

/** The `config` keys that each method requires. */
const requiredKeys = new Map<string, readonly (keyof NonNullable<AuthMethod["config"]>)[]>([
	["approle", ["role_id_file_path"]],
	["kubernetes", ["role"]],
	["jwt", ["path"]],
	["cert", []],
	["token_file", ["token_file_path"]],
]);

const autoAuth = object({
	method: typedBlocks(object(method)),
	sink: typedBlocks(object({ type: text, config: object({ path: text, mode: int }) })),
});

/** Vault Agent's `auto_auth` block: how to log in, and which files the token is written to. */
export interface AutoAuth {
	readonly method: AuthMethod;
	readonly sinks: readonly { readonly path: string; readonly mode: number }[];
}

export const autoAuthBlock = field.custom((node, path): AutoAuth => {
	const { method: [first, second] = [], sink = [] } = autoAuth.decode([{ key: "", at: node.at, value: node }], path);
	const required = requiredKeys.get(first?.type ?? "");
	if (first === undefined || second !== undefined || required === undefined) {
		throw invalidValue(node, path, `a block with exactly one of the methods ${[...requiredKeys.keys()].join(", ")}`);
	}

	const missing = required.find((key) => !first.config?.[key]);
	// The error reads "... is not complete: method ...", because `invalidValue` puts "is not" before this text.
	if (missing !== undefined) throw invalidValue(node, path, `complete: method ${first.type} needs config.${missing}`);

	const sinks = sink.map(({ type, config }) => {
		if (type !== "file" || !config?.path)
			throw invalidValue(node, path, 'complete: expected sink "file" with config.path');
		return { path: config.path, mode: config.mode ?? 0o640 };
	});
	return { method: first, sinks };
});
