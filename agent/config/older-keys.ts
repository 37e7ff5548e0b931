import { type Fragment, keysWithoutEffect } from "./keys.ts";
import { mergeFragments } from "./merge.ts";
import { olderTlsVersions } from "./tls.ts";

/** Maps older spellings to the keys that replaced them, as Consul's deprecation warnings do. */
const replacedBy: Readonly<Partial<Record<keyof Fragment, string>>> = {
	acl_agent_master_token: "acl.tokens.agent_recovery",
	acl_agent_token: "acl.tokens.agent",
	acl_datacenter: "primary_datacenter",
	acl_default_policy: "acl.default_policy",
	acl_down_policy: "acl.down_policy",
	acl_enable_key_list_policy: "acl.enable_key_list_policy",
	acl_master_token: "acl.tokens.initial_management",
	acl_replication_token: "acl.tokens.replication",
	acl_token: "acl.tokens.default",
	acl_ttl: "acl.token_ttl",
	ca_file: "tls.defaults.ca_file",
	ca_path: "tls.defaults.ca_path",
	cert_file: "tls.defaults.cert_file",
	enable_acl_replication: "acl.enable_token_replication",
	key_file: "tls.defaults.key_file",
	tls_cipher_suites: "tls.defaults.tls_cipher_suites",
	tls_min_version: "tls.defaults.tls_min_version",
	ui: "ui_config.enabled",
	ui_content_path: "ui_config.content_path",
	ui_dir: "ui_config.dir",
	verify_incoming: "tls.defaults.verify_incoming",
	verify_incoming_https: "tls.https.verify_incoming",
	verify_incoming_rpc: "tls.internal_rpc.verify_incoming",
	verify_outgoing: "tls.defaults.verify_outgoing",
	verify_server_hostname: "tls.internal_rpc.verify_server_hostname",
};

/** The warning for keys that Consul accepts but then overwrites with internal values. */
const setInternally = "has no effect; disco sets it internally";

/**
 * The warning for each key in `keysWithoutEffect`. Keys that are not listed here get a general warning, because they
 * belong to the service mesh, the enterprise edition or cloud services.
 */
const reasonsWithoutEffect: Readonly<Record<string, string>> = {
	acl_enforce_version_8: "is deprecated and has no effect; remove it",
	ae_interval: setInternally,
	build_date: setInternally,
	check_reap_interval: setInternally,
	connect: "has no effect; disco has no service mesh",
	consul: setInternally,
	disable_kv_key_validation: "has no effect; disco accepts every key",
	experiments: "has no effect; disco has no experiments",
	feature_gates: "has no effect; disco has no feature gates",
	raft_boltdb: "has no effect; disco has its own log store",
	raft_logstore: "has no effect; disco has its own log store",
	raft_prevote_disabled: "has no effect; disco's pre-votes cannot be turned off",
	revision: setInternally,
	segment_limit: setInternally,
	segment_name_limit: setInternally,
	server_rejoin_age_max: "has no effect; disco's servers may rejoin no matter how long they were gone",
	sync_coordinate_interval_min: setInternally,
	sync_coordinate_rate_target: setInternally,
	version: setInternally,
	version_metadata: setInternally,
	version_prerelease: setInternally,
};

/**
 * Replaces older spellings with the current keys. If both are set, the current key takes precedence. Calls `warn` for
 * each older spelling, and for each key that is accepted but has no effect in disco.
 */
export function migrateOlderKeys(fragment: Fragment, warn: (text: string) => void): Fragment {
	let migrated: Record<string, unknown> = {};
	const rest: Record<string, unknown> = {};

	for (const [key, value] of Object.entries(fragment)) {
		const path = Object.hasOwn(replacedBy, key) ? replacedBy[key as keyof Fragment] : undefined;
		if (path !== undefined) {
			warn(`the "${key}" field is deprecated; use the "${path}" field instead`);
			migrated = mergeFragments(migrated, nestValue(path.split("."), migrateValue(key, value))) as Record<
				string,
				unknown
			>;
		} else if (Object.hasOwn(keysWithoutEffect, key)) {
			warn(
				`${key}: ${reasonsWithoutEffect[key] ?? "has no effect; disco has no service mesh, enterprise features or cloud services"}`,
			);
		} else rest[key] = value;
	}

	return migrateOlderTokens(mergeFragments(migrated, rest), warn);
}

/** Replaces the older names of tokens in `acl.tokens`. */
function migrateOlderTokens(fragment: Fragment, warn: (text: string) => void): Fragment {
	const { agent_master: agentMaster, master, ...tokens } = fragment.acl?.tokens ?? {};
	const older = Object.entries({ agent_recovery: agentMaster, initial_management: master }).filter(
		([, value]) => value !== undefined,
	);
	if (older.length === 0) return fragment;

	for (const [name] of older) {
		const olderName = name === "agent_recovery" ? "agent_master" : "master";
		warn(`the "acl.tokens.${olderName}" field is deprecated; use the "acl.tokens.${name}" field instead`);
	}

	return { ...fragment, acl: { ...fragment.acl, tokens: { ...Object.fromEntries(older), ...tokens } } };
}

/** Converts the older spellings of `tls_min_version` values. All other values are returned unchanged. */
function migrateValue(key: string, value: unknown): unknown {
	return key === "tls_min_version" && typeof value === "string" ? (olderTlsVersions[value] ?? value) : value;
}

/** Wraps a value in nested objects: the path `["acl", "token_ttl"]` gives `{ acl: { token_ttl: value } }`. */
function nestValue(path: readonly string[], value: unknown): Fragment {
	return path.reduceRight<unknown>((inner, key) => ({ [key]: inner }), value) as Fragment;
}
