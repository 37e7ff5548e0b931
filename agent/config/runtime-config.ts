import type { LogFormat, LogLevel, ModuleLevels } from "../../lib/log/index.ts";
import type { SocketPermissions } from "../../lib/node/index.ts";
import type { Destination } from "../../protocol/telemetry/destinations.ts";
import type { Receiver } from "../../status/notifications/receivers.ts";
import type { Identity } from "../enrollment/identity/index.ts";
import type { AclConfig } from "./acl.ts";
import type { BackupConfig } from "./backup.ts";
import type { ClusterConfig } from "./cluster.ts";
import type { DnsConfig } from "./dns.ts";
import type { EtcdEngineConfig } from "./engine.ts";
import type { GossipConfig } from "./gossip.ts";
import type { HttpSettings } from "./http.ts";
import type { CheckDefinition, ServiceDefinition, WatchFields } from "./keys.ts";
import type { TlsConfig } from "./tls.ts";
import type { UiMetricsConfig } from "./ui-metrics.ts";

/** The addresses and the port of one listener, such as HTTP or DNS. Port -1 disables it. */
export interface ListenConfig {
	readonly addresses: readonly string[];
	readonly port: number;
}

/** The settings for reporting metrics, from `telemetry`. */
export interface TelemetryConfig {
	/** Prefix of every metric's name. */
	readonly metricsPrefix: string;
	/** Whether the names of gauges omit the host name. */
	readonly disableHostname: boolean;
	/** Decides which metrics are shown. The rule with the longest matching prefix applies, otherwise `isShownDefault`. */
	readonly filter: {
		readonly rules: readonly { readonly prefix: string; readonly isShown: boolean }[];
		readonly isShownDefault: boolean;
	};
	/** A value above 0 enables the Prometheus format. */
	readonly prometheusRetentionMs: number;
	/** The collectors that the agent pushes its metrics to. */
	readonly destinations: readonly Destination[];
}

/** Agents to join after the agent has started. */
export interface JoinConfig {
	/**
	 * The addresses from `-join`. They are retried like those in `retry`. With `-compat` they are tried only once, and
	 * the agent exits if that fails.
	 */
	readonly start: readonly string[];
	/** Addresses that are retried until the agent has joined one of them. */
	readonly retry: readonly string[];
	/** The agent exits after this many failed attempts. 0 means no limit. */
	readonly retryMax: number;
	readonly retryIntervalMs: number;
}

/** A log file, and when it is rotated. */
export interface LogFileConfig {
	/** Absolute path. */
	readonly path: string;
	/** The size at which a new file is started. 0 means no limit. */
	readonly sizeBytesMax: number;
	readonly ageMsMax: number;
	/** The number of old files to keep. 0 keeps all of them, and a negative number keeps none. */
	readonly filesMax: number;
}

/** The audit log, which records writes, and when it is rotated. */
export interface AuditFileConfig extends LogFileConfig {
	/** The permissions of the files. */
	readonly mode: number;
}

/** An agent's complete configuration, validated and frozen. Times are in milliseconds. */
export interface RuntimeConfig {
	/** Whether the agent is a development server that keeps all data in memory. */
	readonly dev: boolean;
	/** Whether to behave like Consul 1.14 where disco has a different default (`-compat`). */
	readonly compat: boolean;
	readonly server: boolean;
	readonly bootstrap: boolean;
	readonly bootstrapExpect: number;
	/** The etcd cluster that stores the servers' log. Undefined if the servers use the built-in Raft. */
	readonly engine: EtcdEngineConfig | undefined;
	/**
	 * An absolute path. Empty if no directory is configured, which is allowed only with `-dev` or on servers that use the
	 * etcd engine.
	 */
	readonly dataDir: string;
	readonly nodeName: string;
	/** Empty if the ID has to be read from the data directory or generated. */
	readonly nodeId: string;
	readonly nodeMeta: Readonly<Record<string, string>>;
	/** In lower case. */
	readonly datacenter: string;
	readonly primaryDatacenter: string;
	readonly bindAddress: string;
	/**
	 * Whether this server bootstraps alone and names no address, key or other machine (agent/gossip/pool/lone-server.ts).
	 */
	readonly isConfiguredAlone: boolean;
	readonly advertiseAddress: string;
	readonly advertiseWanAddress: string;
	/** The node's addresses in the catalog, by tag: `lan`, `lan_ipv4`, `wan` and others. */
	readonly taggedAddresses: Readonly<Record<string, string>>;
	/** Region and zone of the machine, or undefined if `locality` is not set. */
	readonly locality: { readonly region: string; readonly zone: string } | undefined;
	readonly clientAddresses: readonly string[];
	readonly http: ListenConfig;
	readonly https: ListenConfig;
	/** Owner and mode of the Unix sockets among `http` and `https`. */
	readonly socketPermissions: SocketPermissions;
	readonly httpSettings: HttpSettings;
	/**
	 * Set if the data directory belongs to a cluster that `disco cluster init` created. It contains secrets, so never log
	 * or display it.
	 */
	readonly identity: Identity | undefined;
	readonly tls: TlsConfig;
	/**
	 * Set if this client agent gets its certificate from the servers (`auto_encrypt.tls`). Lists additional names for the
	 * certificate.
	 */
	readonly autoEncrypt: { readonly dnsNames: readonly string[]; readonly ipAddresses: readonly string[] } | undefined;
	/** Whether this server issues certificates to client agents (`auto_encrypt.allow_tls`). */
	readonly issuesCertificates: boolean;
	readonly dnsListen: ListenConfig;
	readonly ports: {
		readonly server: number;
		readonly serfLan: number;
		readonly serfWan: number;
	};
	/** Whether a gossip key is configured, as shown in the startup banner. */
	readonly encrypted: boolean;
	readonly gossip: GossipConfig;
	readonly cluster: ClusterConfig;
	readonly dns: DnsConfig;
	/** Whether the agent measures and shares network coordinates. */
	readonly coordinates: boolean;
	/** Whether HTTPS, gRPC and HTTP/2 checks use the agent's certificate and trust its CA. */
	readonly agentTlsForChecks: boolean;
	/** Whether script checks may be registered through the HTTP API, and in configuration files. */
	readonly scriptChecks: { readonly api: boolean; readonly file: boolean };
	readonly checkOutputSizeBytesMax: number;
	readonly checkUpdateIntervalMs: number;
	readonly discardCheckOutput: boolean;
	/** The minimum time that a check must be critical before its service is deregistered. */
	readonly deregisterAfterMsMin: number;
	readonly log: {
		readonly level: LogLevel;
		// Log levels that override `level` for individual modules (`log_levels`).
		readonly moduleLevels: ModuleLevels;
		readonly format: LogFormat;
		readonly file: LogFileConfig | undefined;
		/** Undefined if the agent does not log to syslog. */
		readonly syslogFacility: string | undefined;
	};
	/** The file that records all writes over HTTP (`audit`). Undefined if auditing is off. */
	readonly audit: AuditFileConfig | undefined;
	/** Undefined on client agents, and if backups are off. */
	readonly backup: BackupConfig | undefined;
	/** The value that `DISCO_BACKUP_COMMAND` had at startup, or an empty string. It may contain a secret. */
	readonly archiveCommand: string;
	/** The notification receivers that `DISCO_NOTIFY` listed at startup. Their URLs are secrets. */
	readonly notify: readonly Receiver[];
	/**
	 * The smallest fraction of a service's instances that servers report as healthy. If too many instances fail at the
	 * same time, those that were healthy most recently stay in the results. 0 disables this protection.
	 */
	readonly protect: number;
	/** Whether to reload the configuration when a file changes. */
	readonly autoReload: boolean;
	/** Empty if no PID file is configured. */
	readonly pidFile: string;
	readonly ui: boolean;
	/** A directory to serve instead of disco's web UI. Empty if none is configured. */
	readonly uiDir: string;
	/** Path of the web UI, with a slash at both ends (`ui_config.content_path`). */
	readonly uiPath: string;
	/**
	 * URL templates for dashboard links, by subject: `service`, `instance` or `node`
	 * (`ui_config.dashboard_url_templates`).
	 */
	readonly uiDashboards: Readonly<Record<string, string>>;
	/** Whether the web UI is read-only (`ui_config.read_only`). */
	readonly uiReadOnly: boolean;
	readonly uiMetrics: UiMetricsConfig;
	/**
	 * How many revisions to keep for the keys under each prefix. If undefined, the servers keep their current rules or
	 * use the default.
	 */
	readonly kvHistory: readonly { readonly prefix: string; readonly revisionsMax: number }[] | undefined;
	readonly telemetry: TelemetryConfig;
	readonly leaveOnTerminate: boolean;
	readonly skipLeaveOnInterrupt: boolean;
	/** How to join agents of the same datacenter. */
	readonly join: JoinConfig;
	/** How to join servers of other datacenters. Only servers use it. */
	readonly joinWan: JoinConfig;
	readonly services: readonly ServiceDefinition[];
	readonly checks: readonly CheckDefinition[];
	readonly watches: readonly WatchFields[];
	/** Whether the agent runs the commands that `disco exec` sends. */
	readonly remoteExec: boolean;
	readonly acl: AclConfig;
	/** Warnings for the log, for example about skipped files and keys without effect. */
	readonly warnings: readonly string[];
}
