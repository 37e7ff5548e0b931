import { type ConfigEntry, type Decoded, type Field, type Fields, field, invalidValue } from "../../lib/hcl/index.ts";
import { checkOptions } from "../../protocol/api/check-options.ts";
import { block, blocks } from "./nested-fields.ts";
import {
	bool,
	checkDurationMs,
	count,
	durationMs,
	fraction,
	frontThreads,
	int,
	intBetween,
	networks,
	number,
	positive,
	text,
	textMap,
	textOrTexts,
	texts,
} from "./strict-fields.ts";

/** Accepts any value, and returns it as plain data with all `null` members removed. */
const any: Field<unknown> = { decode: (entries, path) => withoutNull(field.any.decode(entries, path)) };

function withoutNull(value: unknown): unknown {
	if (Array.isArray(value)) return value.filter((each) => each !== null).map(withoutNull);
	if (typeof value !== "object" || value === null) return value;
	return Object.fromEntries(
		Object.entries(value)
			.filter(([, each]) => each !== null)
			.map(([key, each]) => [key, withoutNull(each)]),
	);
}

/** Rejects `ports.rpc` (8400 in Consul before 0.8) with a hint, because old files may still set it. */
const obsoleteRpcPort: Field<number> = {
	decode(entries, path) {
		const { value } = entries.at(-1) as ConfigEntry;
		// `invalidValue` inserts this text after "is not".
		throw invalidValue(value, path, "supported any more; remove it, because the command line uses ports.http");
	},
};

/** Maps each option type in `checkOptions` to the decoder for its value in a configuration file. */
const checkFieldTypes = {
	text,
	boolean: bool,
	integer: int,
	duration: checkDurationMs,
	texts,
	/** Decoded later by `toCheckFields`, because HCL has several ways to write it. */
	header: any,
} as const;

type Options = typeof checkOptions;
/** Maps the file key of each check option to its decoder. Options without a `key` exist only in the HTTP API. */
type CheckKeys = {
	readonly [Name in keyof Options as Options[Name] extends { readonly key: infer Key extends string }
		? Key
		: never]: (typeof checkFieldTypes)[Options[Name]["type"]];
};

/** The fields of a check in a configuration file, derived from `checkOptions`. */
export const checkFields = Object.fromEntries(
	Object.values(checkOptions).flatMap((option) =>
		"key" in option ? [[option.key, checkFieldTypes[option.type]] as const] : [],
	),
) as CheckKeys;

/** The location of a node or service, for clients that prefer nearby instances. */
const localityFields = { region: text, zone: text } satisfies Fields;

/**
 * Maps check field names of the HTTP API, in lower case, to their keys in files. Names that differ only in underscores
 * and case need no entry.
 */
const checkKeyAliases = { checkid: "id" } as const;

/** The fields that services and their sidecars have in common. */
const commonServiceFields = {
	id: text,
	name: text,
	tags: texts,
	address: text,
	tagged_addresses: any,
	meta: textMap,
	port: int,
	ports: blocks({ name: text, port: int, default: bool }),
	locality: block(localityFields),
	socket_path: text,
	check: blocks(checkFields, checkKeyAliases),
	checks: blocks(checkFields, checkKeyAliases),
	token: text,
	weights: block({ passing: int, warning: int }),
	enable_tag_override: bool,
	kind: text,
	proxy: any,
	ai: any,
} satisfies Fields;

/** The fields of a service in a file. */
export const serviceFields = {
	...commonServiceFields,
	/** `proxy` was used by Consul before 1.8. */
	connect: block({ native: bool, proxy: any, sidecar_service: block(commonServiceFields) }),
} satisfies Fields;

/** The fields of a watch in a file. `agent/watch` checks which combinations are valid. */
export const watchFields = {
	type: text,
	key: text,
	prefix: text,
	service: text,
	tag: textOrTexts,
	passingonly: bool,
	state: text,
	name: text,
	datacenter: text,
	token: text,
	stale: bool,
	handler_type: text,
	handler: text,
	args: textOrTexts,
	filter: text,
	http_handler_config: block({ path: text, method: text, timeout: text, header: any, tls_skip_verify: bool }),
} satisfies Fields;

/** Older spellings of keys. `older-keys.ts` maps each one to the current key. */
const olderKeys = {
	acl_agent_master_token: text,
	acl_agent_token: text,
	acl_datacenter: text,
	acl_default_policy: text,
	acl_down_policy: text,
	acl_enable_key_list_policy: bool,
	acl_master_token: text,
	acl_replication_token: text,
	acl_token: text,
	acl_ttl: durationMs,
	enable_acl_replication: bool,
	tls_cipher_suites: text,
	tls_min_version: text,
	tls_prefer_server_cipher_suites: bool,
	ui: bool,
	ui_content_path: text,
	ui_dir: text,
	verify_incoming_https: bool,
	verify_incoming_rpc: bool,
} satisfies Fields;

/**
 * Keys for features that disco does not have or that need no setting in disco (service mesh, enterprise edition, cloud
 * services, another log store). They are accepted with a warning, so that existing files for Consul up to 2.1 still
 * load.
 */
export const keysWithoutEffect = {
	/** Used by Consul 0.8 to 1.3. */
	acl_enforce_version_8: bool,
	ae_interval: any,
	auto_config: any,
	build_date: any,
	check_reap_interval: any,
	cloud: any,
	config_entries: any,
	connect: any,
	consul: any,
	default_intention_policy: text,
	disable_anonymous_signature: bool,
	disable_kv_key_validation: bool,
	enable_central_service_config: bool,
	experiments: texts,
	feature_gates: any,
	license_path: text,
	license_poll_base_time: any,
	license_poll_max_time: any,
	license_update_base_time: any,
	license_update_max_time: any,
	partition: text,
	peering: block({ enabled: bool }),
	primary_gateways: texts,
	primary_gateways_interval: durationMs,
	raft_boltdb: block({ NoFreelistSync: bool }),
	raft_logstore: any,
	raft_prevote_disabled: bool,
	reporting: any,
	revision: any,
	segment: text,
	segment_limit: any,
	segment_name_limit: any,
	segments: any,
	server_rejoin_age_max: durationMs,
	snapshot_agent: any,
	sync_coordinate_interval_min: any,
	sync_coordinate_rate_target: any,
	version: text,
	version_metadata: any,
	version_prerelease: any,
	xds: any,
} satisfies Fields;

const gossipFields = {
	gossip_interval: durationMs,
	gossip_nodes: int,
	probe_interval: durationMs,
	probe_timeout: durationMs,
	retransmit_mult: int,
	suspicion_mult: int,
} satisfies Fields;

/** The TLS settings of one interface. Settings that an interface leaves out come from `tls.defaults`. */
const tlsFields = {
	ca_file: text,
	ca_path: text,
	cert_file: text,
	key_file: text,
	tls_cipher_suites: text,
	tls_ecdh_curves: textOrTexts,
	tls_min_version: text,
	use_auto_cert: bool,
	verify_incoming: bool,
	verify_outgoing: bool,
	verify_server_hostname: bool,
} satisfies Fields;

/**
 * Every key that a configuration file may contain, both Consul's and disco's own. Other keys are rejected. Durations
 * are converted to milliseconds.
 */
export const keys = {
	acl: block({
		enabled: bool,
		default_policy: text,
		down_policy: text,
		/** Used by Consul before 1.14. */
		disabled_ttl: durationMs,
		token_ttl: durationMs,
		policy_ttl: durationMs,
		role_ttl: durationMs,
		enable_token_persistence: bool,
		enable_token_replication: bool,
		enable_key_list_policy: bool,
		tokens: block({
			initial_management: text,
			agent_recovery: text,
			/** Older spelling of `agent_recovery`. */
			agent_master: text,
			default: text,
			agent: text,
			/** Older spelling of `initial_management`. */
			master: text,
			replication: text,
			config_file_service_registration: text,
			dns: text,
		}),
	}),
	addresses: block({ dns: text, http: text, https: text, grpc: text, grpc_tls: text }),
	advertise_addr: text,
	advertise_addr_ipv4: text,
	advertise_addr_ipv6: text,
	advertise_addr_wan: text,
	advertise_addr_wan_ipv4: text,
	advertise_addr_wan_ipv6: text,
	advertise_reconnect_timeout: durationMs,
	alt_domain: text,
	audit: block({
		enabled: bool,
		sink: field.labelled({
			delivery_guarantee: text,
			format: text,
			mode: text,
			path: text,
			rotate_bytes: int,
			rotate_duration: durationMs,
			rotate_max_files: int,
			type: text,
		}),
	}),
	auto_encrypt: block({ tls: bool, allow_tls: bool, dns_san: texts, ip_san: texts }),
	auto_reload_config: bool,
	autopilot: block({
		cleanup_dead_servers: bool,
		last_contact_threshold: durationMs,
		disable_upgrade_migration: bool,
		max_trailing_logs: count,
		min_quorum: count,
		redundancy_zone_tag: text,
		server_stabilization_time: durationMs,
		upgrade_version_tag: text,
	}),
	backup: block({ command: text, enabled: bool, interval: durationMs, path: text, retain: int }),
	bind_addr: text,
	bootstrap: bool,
	bootstrap_expect: int,
	non_voting_server: bool,
	read_replica: bool,
	ca_file: text,
	ca_path: text,
	cache: block({
		entry_fetch_max_burst: intBetween(1, Number.MAX_SAFE_INTEGER, "a whole number above 0"),
		entry_fetch_rate: positive,
	}),
	cert_file: text,
	check: blocks(checkFields, checkKeyAliases),
	/** Minimum for `deregister_critical_service_after`. Consul has this key, too, but users cannot change it there. */
	check_deregister_interval_min: durationMs,
	check_output_max_size: intBetween(
		1,
		Number.MAX_SAFE_INTEGER,
		"a whole number above 0; to keep no output, set discard_check_output",
	),
	check_update_interval: durationMs,
	checks: blocks(checkFields, checkKeyAliases),
	client_addr: text,
	data_dir: text,
	datacenter: text,
	default_query_time: durationMs,
	disable_coordinates: bool,
	disable_host_node_id: bool,
	disable_http_unprintable_char_filter: bool,
	disable_keyring_file: bool,
	disable_remote_exec: bool,
	disable_update_check: bool,
	discard_check_output: bool,
	discovery_max_stale: durationMs,
	dns_config: block({
		a_record_limit: int,
		allow_stale: bool,
		cache_max_age: durationMs,
		client_rate_limit: int,
		disable_compression: bool,
		enable_additional_node_meta_txt: bool,
		enable_truncate: bool,
		log_queries: bool,
		max_stale: durationMs,
		node_ttl: durationMs,
		only_passing: bool,
		recursor_strategy: text,
		recursor_timeout: durationMs,
		service_ttl: textMap,
		soa: block({ expire: count, min_ttl: count, refresh: count, retry: count }),
		prefer_namespace: bool,
		stale_if_error: durationMs,
		udp_answer_limit: int,
		use_cache: bool,
		weighted_answers: bool,
	}),
	domain: text,
	enable_agent_tls_for_checks: bool,
	enable_debug: bool,
	enable_local_script_checks: bool,
	enable_script_checks: bool,
	enable_syslog: bool,
	encrypt: text,
	/**
	 * Where the servers keep their log: `raft` (default), or the address of etcd. The `engine*` keys exist only in disco.
	 */
	engine: text,
	engine_lease: durationMs,
	engine_password_file: text,
	engine_tls: block({ ca_file: text, cert_file: text, key_file: text, server_name: text }),
	engine_user: text,
	encrypt_verify_incoming: bool,
	encrypt_verify_outgoing: bool,
	gossip_lan: block(gossipFields),
	gossip_wan: block(gossipFields),
	http_config: block({
		allow_write_http_from: networks,
		/** This key exists only in disco. */
		allowed_hosts: texts,
		block_endpoints: texts,
		idle_timeout: durationMs,
		max_header_bytes: int,
		read_header_timeout: durationMs,
		read_timeout: durationMs,
		response_headers: textMap,
		use_cache: bool,
		write_timeout: durationMs,
	}),
	key_file: text,
	leave_on_terminate: bool,
	locality: block(localityFields),
	/** The number of revisions to keep per key, by prefix. This key exists only in disco. */
	kv_history: textMap,
	limits: block({
		grpc_max_conns_per_client: int,
		http_max_conns_per_client: int,
		http_max_request_body_size: count,
		https_handshake_timeout: durationMs,
		kv_max_value_size: count,
		request_limits: any,
		rpc_client_timeout: durationMs,
		rpc_handshake_timeout: durationMs,
		rpc_max_burst: int,
		rpc_max_conns_per_client: int,
		rpc_rate: number,
		/** The size quota for the state. This key exists only in disco. */
		state_max_bytes: count,
		txn_max_req_len: count,
	}),
	log_file: text,
	log_format: text,
	log_json: bool,
	log_level: text,
	log_levels: textMap,
	log_rotate_bytes: int,
	log_rotate_duration: durationMs,
	log_rotate_max_files: int,
	max_query_time: durationMs,
	node_id: text,
	node_meta: textMap,
	node_name: text,
	performance: block({
		enable_xds_load_balancing: bool,
		front_threads: frontThreads,
		grpc_keepalive_interval: durationMs,
		grpc_keepalive_timeout: durationMs,
		leave_drain_time: durationMs,
		raft_multiplier: intBetween(1, 10, "a whole number from 1 to 10"),
		rpc_hold_timeout: durationMs,
	}),
	pid_file: text,
	ports: block({
		dns: int,
		expose_max_port: int,
		expose_min_port: int,
		grpc: int,
		grpc_tls: int,
		http: int,
		https: int,
		proxy_max_port: int,
		proxy_min_port: int,
		rpc: obsoleteRpcPort,
		serf_lan: int,
		serf_wan: int,
		server: int,
		sidecar_max_port: int,
		sidecar_min_port: int,
	}),
	primary_datacenter: text,
	protocol: int,
	protect: fraction,
	raft_protocol: intBetween(3, 3, "the supported version 3"),
	raft_snapshot_interval: durationMs,
	raft_snapshot_threshold: int,
	raft_trailing_logs: int,
	reconnect_timeout: durationMs,
	reconnect_timeout_wan: durationMs,
	recursors: texts,
	rejoin_after_leave: bool,
	retry_interval: durationMs,
	retry_interval_wan: durationMs,
	retry_join: texts,
	retry_join_wan: texts,
	retry_max: int,
	retry_max_wan: int,
	rpc: block({ enable_streaming: bool }),
	serf_lan: text,
	serf_lan_allowed_cidrs: networks,
	serf_wan: text,
	serf_wan_allowed_cidrs: networks,
	server: bool,
	server_name: text,
	service: blocks(serviceFields),
	services: blocks(serviceFields),
	session_ttl_min: durationMs,
	skip_leave_on_interrupt: bool,
	start_join: texts,
	start_join_wan: texts,
	syslog_facility: text,
	tagged_addresses: textMap,
	telemetry: block({
		certificate: block({
			cache_duration: durationMs,
			critical_threshold_days: count,
			enabled: bool,
			exclude_auto_renewable: bool,
			info_threshold_days: count,
			warning_threshold_days: count,
		}),
		circonus_api_app: text,
		circonus_api_token: text,
		circonus_api_url: text,
		circonus_broker_id: text,
		circonus_broker_select_tag: text,
		circonus_check_display_name: text,
		circonus_check_force_metric_activation: text,
		circonus_check_id: text,
		circonus_check_instance_id: text,
		circonus_check_search_tag: text,
		circonus_check_tags: text,
		circonus_submission_interval: text,
		circonus_submission_url: text,
		disable_hostname: bool,
		disable_per_tenancy_usage_metrics: bool,
		dogstatsd_addr: text,
		dogstatsd_tags: texts,
		enable_host_metrics: bool,
		filter_default: bool,
		metrics_prefix: text,
		otlp_endpoint: text,
		otlp_headers: textMap,
		prefix_filter: texts,
		prometheus_retention_time: durationMs,
		retry_failed_connection: bool,
		statsd_address: text,
		statsite_address: text,
	}),
	tls: block({
		defaults: block(tlsFields),
		grpc: block(tlsFields),
		https: block(tlsFields),
		internal_rpc: block(tlsFields),
	}),
	translate_wan_addrs: bool,
	ui_config: block({
		content_path: text,
		dashboard_url_templates: textMap,
		dir: text,
		enabled: bool,
		metrics_provider: text,
		metrics_provider_files: any,
		metrics_provider_options_json: text,
		metrics_proxy: block({
			add_headers: blocks({ name: text, value: text }),
			base_url: text,
			path_allowlist: texts,
		}),
		read_only: bool,
	}),
	unix_sockets: block({ group: text, mode: text, user: text }),
	use_streaming_backend: bool,
	verify_incoming: bool,
	verify_outgoing: bool,
	verify_server_hostname: bool,
	watches: blocks(watchFields),
	...olderKeys,
	...keysWithoutEffect,
} satisfies Fields;

/** The settings from one source (a file, the flags, one `-hcl`). Every key may be absent. */
export type Fragment = Decoded<typeof keys>;
export type CheckDefinition = Decoded<typeof checkFields>;
export type ServiceDefinition = Decoded<typeof serviceFields>;
export type WatchFields = Decoded<typeof watchFields>;
