import { omitUndefined } from "../../lib/collections/omit-undefined.ts";
import type { FlagSpecs, parseFlags } from "../../lib/options/flags.ts";
import type { Fragment } from "./keys.ts";

/** The options of `disco agent`. `flagsFragment` converts those that have a configuration key. */
export const agentFlags = {
	"config-file": { kind: "list", usage: "Configuration file in HCL or JSON; can be repeated", placeholder: "path" },
	"config-dir": { kind: "list", usage: "Directory of configuration files; can be repeated", placeholder: "path" },
	"config-format": {
		kind: "string",
		usage: "Syntax of the configuration files, hcl or json (default: detected from the content)",
	},
	hcl: {
		kind: "list",
		usage: "Configuration in HCL that overrides configuration files and other options; can be repeated",
		placeholder: "text",
	},
	dev: { kind: "bool", usage: "Run a single server in memory, for trying out disco" },
	compat: { kind: "bool", usage: "Behave like Consul 1.14 where disco has a different default (also DISCO_COMPAT=1)" },
	server: { kind: "bool", usage: "Run as a server: store the state and vote in Raft" },
	bootstrap: { kind: "bool", usage: "Run as the first server of the datacenter; others may join it" },
	"bootstrap-expect": { kind: "int", usage: "Wait for this many servers before the first election" },
	engine: {
		kind: "string",
		usage: "Keep the servers' log in etcd instead of Raft, for example etcd://10.0.0.1:2379,10.0.0.2:2379/disco",
		placeholder: "address",
	},
	"read-replica": { kind: "bool", usage: "Run as a server that serves stale reads and never votes" },
	"non-voting-server": { kind: "bool", usage: "Older name of -read-replica" },
	"data-dir": { kind: "string", usage: "Data directory", placeholder: "path" },
	datacenter: { kind: "string", usage: "Name of the datacenter (default: dc1)" },
	node: { kind: "string", usage: "Name of this node (default: the host name)" },
	"node-id": {
		kind: "string",
		usage: "UUID of this node (default: created at the first start and stored in the data directory)",
	},
	"node-meta": { kind: "list", usage: "Node metadata; can be repeated", placeholder: "key:value" },
	bind: { kind: "string", usage: "Address for traffic between agents (default: 0.0.0.0)", placeholder: "address" },
	advertise: {
		kind: "string",
		usage:
			"Address at which other agents reach this agent (default: the address of -bind, or the machine's first private address)",
		placeholder: "address",
	},
	"advertise-wan": {
		kind: "string",
		usage: "Address at which other datacenters reach this server (default: the address of -advertise)",
		placeholder: "address",
	},
	client: {
		kind: "string",
		usage: "Addresses for HTTP and DNS, separated by spaces (default: 127.0.0.1)",
		placeholder: "addresses",
	},
	"http-port": { kind: "int", usage: "Port of the HTTP API (default: 8500; -1 disables it)", placeholder: "port" },
	"https-port": { kind: "int", usage: "Port of the HTTPS API (default: off)", placeholder: "port" },
	"dns-port": {
		kind: "int",
		usage: "Port of the DNS server, for UDP and TCP (default: 8600; -1 disables it)",
		placeholder: "port",
	},
	"grpc-port": { kind: "int", usage: "Accepted for compatibility; disco has no gRPC port", placeholder: "port" },
	"grpc-tls-port": { kind: "int", usage: "Accepted for compatibility; disco has no gRPC port", placeholder: "port" },
	"server-port": { kind: "int", usage: "Port for RPC between agents (default: 8300)", placeholder: "port" },
	"serf-lan-port": { kind: "int", usage: "Port for gossip in the datacenter (default: 8301)", placeholder: "port" },
	"serf-wan-port": {
		kind: "int",
		usage: "Port for gossip between datacenters (default: 8302)",
		placeholder: "port",
	},
	domain: { kind: "string", usage: "Domain of the DNS server (default: consul.)" },
	"alt-domain": { kind: "string", usage: "Additional domain that serves the same DNS records" },
	recursor: {
		kind: "list",
		usage: "Upstream DNS server for names outside the domain; can be repeated",
		placeholder: "address",
	},
	"enable-script-checks": {
		kind: "bool",
		usage: "Allow script checks, both in configuration files and through the HTTP API",
	},
	"enable-local-script-checks": { kind: "bool", usage: "Allow script checks in configuration files only" },
	check_output_max_size: {
		kind: "int",
		usage: "Maximum size of a check's stored output, in bytes (default: 4096)",
		placeholder: "bytes",
	},
	"default-query-time": {
		kind: "duration",
		usage: "How long a blocking query waits if ?wait= is not set (default: 5m)",
	},
	"max-query-time": { kind: "duration", usage: "Maximum time that a blocking query may wait (default: 10m)" },
	"allow-write-http-from": {
		kind: "list",
		usage: "Network whose clients may write over HTTP; can be repeated (default: all)",
		placeholder: "cidr",
	},
	"log-level": {
		kind: "string",
		usage: "Lowest level to log: trace, debug, info, warn or error (default: info)",
		placeholder: "level",
	},
	"log-json": { kind: "bool", usage: "Write log lines as JSON objects" },
	"log-format": {
		kind: "string",
		usage: "Format of log lines: text, json (as in Consul) or ecs (for Elasticsearch and Loki; default: text)",
		placeholder: "format",
	},
	"log-file": { kind: "string", usage: "Also write the log to this file", placeholder: "path" },
	"log-rotate-bytes": { kind: "int", usage: "Start a new log file after this many bytes", placeholder: "bytes" },
	"log-rotate-duration": { kind: "duration", usage: "Start a new log file after this time (default: 24h)" },
	"log-rotate-max-files": {
		kind: "int",
		usage: "Number of old log files to keep (default: all)",
		placeholder: "count",
	},
	"pid-file": { kind: "string", usage: "Write the process ID to this file", placeholder: "path" },
	ui: { kind: "bool", usage: "Serve the web UI at /ui/" },
	"ui-content-path": { kind: "string", usage: "Path of the web UI (default: /ui/)", placeholder: "path" },
	"ui-dir": {
		kind: "string",
		usage: "Serve the web UI from this directory instead of the built-in one",
		placeholder: "path",
	},
	encrypt: {
		kind: "string",
		usage: "Key that encrypts gossip: base64 of 16, 24 or 32 bytes (create one with disco keygen)",
		placeholder: "key",
	},
	"disable-keyring-file": { kind: "bool", usage: "Do not store gossip keys on disk" },
	"disable-host-node-id": { kind: "bool", usage: "Accepted for compatibility; the node ID is always random" },
	join: {
		kind: "list",
		usage: "Agent to join; can be repeated. A failed join is retried, except with -compat",
		placeholder: "address",
	},
	"join-wan": { kind: "list", usage: "Like -join, for servers of other datacenters", placeholder: "address" },
	"retry-join": {
		kind: "list",
		usage: "Agent to join; can be repeated. A failed join is retried",
		placeholder: "address",
	},
	"retry-join-wan": {
		kind: "list",
		usage: "Like -retry-join, for servers of other datacenters",
		placeholder: "address",
	},
	"retry-interval": { kind: "duration", usage: "Time between attempts to join (default: 30s)" },
	"retry-interval-wan": { kind: "duration", usage: "Like -retry-interval, for other datacenters" },
	"retry-max": {
		kind: "int",
		usage: "Stop the agent after this many failed attempts to join (default: 0, never)",
		placeholder: "count",
	},
	"retry-max-wan": { kind: "int", usage: "Like -retry-max, for other datacenters", placeholder: "count" },
	rejoin: { kind: "bool", usage: "Rejoin the known members at startup, even if this agent had left the cluster" },
	protocol: {
		kind: "int",
		usage: "Accepted for compatibility; disco chooses the version of the gossip protocol",
		placeholder: "version",
	},
	"raft-protocol": { kind: "int", usage: "Version of the Raft protocol; only 3 is supported", placeholder: "version" },
	"auto-reload-config": { kind: "bool", usage: "Reload the configuration when one of its files changes" },
	"serf-lan-allowed-cidrs": {
		kind: "list",
		usage: "Network whose agents may join; can be repeated (default: all)",
		placeholder: "cidr",
	},
	"serf-wan-allowed-cidrs": {
		kind: "list",
		usage: "Network whose servers may join from other datacenters; can be repeated (default: all)",
		placeholder: "cidr",
	},
	"serf-lan-bind": {
		kind: "string",
		usage: "Address for gossip in the datacenter (default: the address of -bind)",
		placeholder: "address",
	},
	"serf-wan-bind": {
		kind: "string",
		usage: "Address for gossip between datacenters (default: the address of -bind)",
		placeholder: "address",
	},
	syslog: { kind: "bool", usage: "Also write the log to syslog" },
	segment: { kind: "string", usage: "Accepted for compatibility; disco has no network segments" },
	"primary-gateway": {
		kind: "list",
		usage: "Accepted for compatibility; disco has no service mesh",
		placeholder: "address",
	},
} as const satisfies FlagSpecs;

export type AgentFlags = ReturnType<typeof parseFlags<typeof agentFlags>>["values"];

/**
 * Converts the command-line options into configuration settings (a `Fragment`). Options without a configuration key,
 * such as `-dev`, are left out.
 */
export function flagsFragment(flags: AgentFlags): Fragment {
	return omitUndefined({
		server: flags.server,
		bootstrap: flags.bootstrap,
		bootstrap_expect: flags["bootstrap-expect"],
		engine: flags.engine,
		read_replica: flags["read-replica"],
		non_voting_server: flags["non-voting-server"],
		data_dir: flags["data-dir"],
		datacenter: flags.datacenter,
		node_name: flags.node,
		node_id: flags["node-id"],
		node_meta: flags["node-meta"] === undefined ? undefined : parseNodeMeta(flags["node-meta"]),
		bind_addr: flags.bind,
		advertise_addr: flags.advertise,
		advertise_addr_wan: flags["advertise-wan"],
		client_addr: flags.client,
		ports: omitUndefined({
			http: flags["http-port"],
			https: flags["https-port"],
			dns: flags["dns-port"],
			grpc: flags["grpc-port"],
			grpc_tls: flags["grpc-tls-port"],
			server: flags["server-port"],
			serf_lan: flags["serf-lan-port"],
			serf_wan: flags["serf-wan-port"],
		}),
		domain: flags.domain,
		alt_domain: flags["alt-domain"],
		recursors: flags.recursor,
		enable_script_checks: flags["enable-script-checks"],
		enable_local_script_checks: flags["enable-local-script-checks"],
		check_output_max_size: flags.check_output_max_size,
		default_query_time: flags["default-query-time"],
		max_query_time: flags["max-query-time"],
		http_config: omitUndefined({ allow_write_http_from: flags["allow-write-http-from"] }),
		log_level: flags["log-level"],
		log_json: flags["log-json"],
		log_format: flags["log-format"],
		log_file: flags["log-file"],
		log_rotate_bytes: flags["log-rotate-bytes"],
		log_rotate_duration: flags["log-rotate-duration"],
		log_rotate_max_files: flags["log-rotate-max-files"],
		pid_file: flags["pid-file"],
		ui_config: omitUndefined({ enabled: flags.ui, content_path: flags["ui-content-path"], dir: flags["ui-dir"] }),
		encrypt: flags.encrypt,
		disable_keyring_file: flags["disable-keyring-file"],
		disable_host_node_id: flags["disable-host-node-id"],
		start_join: flags.join,
		start_join_wan: flags["join-wan"],
		retry_join: flags["retry-join"],
		retry_join_wan: flags["retry-join-wan"],
		retry_interval: flags["retry-interval"],
		retry_interval_wan: flags["retry-interval-wan"],
		retry_max: flags["retry-max"],
		retry_max_wan: flags["retry-max-wan"],
		rejoin_after_leave: flags.rejoin,
		protocol: flags.protocol,
		raft_protocol: flags["raft-protocol"],
		auto_reload_config: flags["auto-reload-config"],
		serf_lan_allowed_cidrs: flags["serf-lan-allowed-cidrs"],
		serf_wan_allowed_cidrs: flags["serf-wan-allowed-cidrs"],
		serf_lan: flags["serf-lan-bind"],
		serf_wan: flags["serf-wan-bind"],
		enable_syslog: flags.syslog,
		segment: flags.segment,
		primary_gateways: flags["primary-gateway"],
	});
}

/** Parses `key:value` pairs, splitting each at its first colon. */
function parseNodeMeta(pairs: readonly string[]): Record<string, string> {
	return Object.fromEntries(
		pairs.map((pair) => {
			const colon = pair.indexOf(":");
			return colon < 0 ? [pair, ""] : [pair.slice(0, colon), pair.slice(colon + 1)];
		}),
	);
}
