import type { RoutesConfig } from "../../balancer/settings/index.ts";
import type { SocketAddress } from "../../lib/haproxy/index.ts";
import type { SyslogConfig } from "../../lib/log/syslog.ts";
import type { Command } from "../../lib/process/command.ts";
import type { EnvironmentFilter } from "../../lib/process/environment.ts";
import type { StopScope } from "../../lib/process/supervisor.ts";
import type { NomadLayer } from "../../lib/secrets/blocks.ts";
import type { VaultConfig } from "../../lib/secrets/settings.ts";

/** How long to wait for changes to settle before a template is rendered again. */
export interface WaitConfig {
	readonly minMs: number;
	readonly maxMs: number;
}

export interface TemplateConfig {
	/**
	 * Path of the template. Exactly one of `source` and `contents` must be set; otherwise the template fails when it is
	 * loaded.
	 */
	readonly source?: string;
	readonly contents?: string;
	/** Path of the file to write; empty if none was given, which only `-dry` allows. */
	readonly destination: string;
	readonly engine: "go" | "handlebars";
	readonly command?: Command;
	readonly commandTimeoutMs: number;
	readonly commandEnvironment: EnvironmentFilter;
	/** Permission bits; if undefined, an existing file keeps its permissions, and a new one gets 0644. */
	readonly mode?: number;
	/** Name or ID of the file's owner. */
	readonly user?: string;
	readonly group?: string;
	readonly backup: boolean;
	/**
	 * If set, the file is written as consul-template does: a symbolic link at the destination is replaced, and the file
	 * is not rewritten if only its permissions differ.
	 */
	readonly compat?: boolean;
	readonly createDirs: boolean;
	readonly errorOnMissingKey: boolean;
	/** Whether a failed render makes the program exit. If undefined, it depends on `-once` and `-compat`. */
	readonly errorFatal?: boolean;
	readonly leftDelimiter: string;
	readonly rightDelimiter: string;
	/** Overrides the global `wait` setting. If undefined, the global setting applies. */
	readonly wait?: WaitConfig;
	readonly sandboxPath?: string;
	/** Glob patterns for the functions that are disabled, and fail when called. */
	readonly functionDenylist: readonly string[];
	/** Paths and globs of files whose definitions the template can call. */
	readonly partials: readonly string[];
	/** Checks that a new file must pass before it replaces the destination. */
	readonly limits: LimitsConfig;
	/** A command that runs after `command` and fails if the new file does not work. */
	readonly verify?: Command;
	readonly verifyTimeoutMs: number;
	/** What to do if `command` or `verify` fails. */
	readonly onFail: OnFail;
	/** Whether `command` runs once at the start, even if the file is up to date. */
	readonly commandAtStart: boolean;
	/**
	 * How long the file's data may go without being confirmed by its source before `onStale` takes effect; undefined
	 * means no limit.
	 */
	readonly maxAgeMs?: number;
	readonly onStale: OnStale;
	/**
	 * A pipeline in the Go template language. The template is executed once for each element of the pipeline's result,
	 * with that element as `.`.
	 */
	readonly forEach?: string;
	/** With `forEach`: whether to remove the files of elements that no longer exist. */
	readonly prune: boolean;
}

/** `keep`: the new file stays. `rollback`: the previous file is restored and the command runs again. */
export type OnFail = "keep" | "rollback";

/**
 * What to do when the data is too old: `keep` the file and log the problem, replace the file with an `empty` one, or
 * `fail`, which makes the program exit.
 */
export type OnStale = "keep" | "empty" | "fail";

export interface LimitsConfig {
	/** A command that must exit with status 0; `{{.Src}}` in it is the path of the new file. */
	readonly check?: Command;
	readonly checkTimeoutMs: number;
	readonly minBytes: number;
	/** RE2 expressions (`^` and `$` match at line boundaries), and the minimum number of matches for each. */
	readonly minMatches: readonly { readonly pattern: string; readonly count: number }[];
}

/** Templates that are written together or not at all, followed by a single command. */
export interface GroupConfig {
	readonly name: string;
	/**
	 * The templates in the group. They have no actions or `wait` setting of their own, and use those of the group
	 * instead.
	 */
	readonly templates: readonly TemplateConfig[];
	readonly actions: ActionsConfig;
	readonly wait?: WaitConfig;
}

/** The actions to take after files have been replaced. */
export type ActionsConfig = Pick<
	TemplateConfig,
	| "command"
	| "commandTimeoutMs"
	| "commandAtStart"
	| "commandEnvironment"
	| "verify"
	| "verifyTimeoutMs"
	| "onFail"
	| "errorFatal"
	| "maxAgeMs"
	| "onStale"
>;

export interface RetryConfig {
	/** Number of retries after the first failure; 0 means no limit. */
	readonly attempts: number;
	readonly backoffMs: number;
	readonly maxBackoffMs: number;
}

export interface ConsulConfig {
	/** `host:port`, with or without a scheme, or `unix://PATH`. */
	readonly address: string;
	/** Set if `address` was configured explicitly. Otherwise it is the default, which the user's profile may override. */
	readonly isAddressExplicit?: true;
	readonly token?: string;
	readonly tokenFile?: string;
	/** `user` or `user:password`. */
	readonly auth?: string;
	/** The retry settings; if undefined, the program exits on the first error. */
	readonly retry?: RetryConfig | undefined;
	readonly tls: TlsConfig;
}

export interface TlsConfig {
	readonly enabled: boolean;
	readonly verify: boolean;
	readonly cert?: string;
	readonly key?: string;
	readonly caCert?: string;
	readonly caCertBytes?: string;
	readonly caPath?: string;
	readonly serverName?: string;
}

/**
 * How the `-exec` command is run:
 * - `supervise`: it is a long-running program, and disco-template exits when the program does.
 * - `command`: it runs to completion after each change.
 * - `reload-word`: it contains the word "reload" (`nginx -s reload`). It starts in `supervise` mode, and switches to
 *   `command` mode if it exits with any status.
 * - `reload-option`: it has an option such as `--reload`. Like `reload-word`, but it switches only if it exits with
 *   status 0.
 */
export type ExecMode = "supervise" | "command" | "reload-word" | "reload-option";

export interface ExecConfig {
	readonly command: Command;
	readonly mode: ExecMode;
	/** The time limit in `command` mode; 0 means no limit. */
	readonly timeoutMs: number;
	readonly environment: EnvironmentFilter;
	readonly scope: StopScope;
	readonly killSignal: NodeJS.Signals | undefined;
	readonly killTimeoutMs: number;
	/** Signal that is sent after a change instead of a restart. With `none`, the program notices changes itself. */
	readonly reloadSignal?: NodeJS.Signals | "none" | undefined;
	/** The maximum random delay before a reload or a restart. */
	readonly splayMs: number;
}

export interface LogFileConfig {
	readonly path: string;
	/** Size at which a new file is started; 0 means no limit. */
	readonly rotateBytes: number;
	readonly rotateMs: number;
	/** Number of old files that are kept; 0 keeps all, -1 none. */
	readonly maxFiles: number;
}

/** Address at which HAProxy accepts commands. */
export type { SocketAddress };

/**
 * HAProxy processes with the same configuration, whose servers are kept in sync with the catalog
 * (docs/reference/own-proxy.md).
 */
export interface HaproxyConfig {
	/** The sockets of the HAProxy processes; a block has at least one. All processes get the same servers. */
	readonly sockets: readonly SocketAddress[];
	/**
	 * The file that HAProxy reads, which one of the templates must write; undefined if disco-template does not write it.
	 */
	readonly file?: string | undefined;
	/** Command that makes HAProxy read the file again. */
	readonly reload?: Command | undefined;
	readonly reloadTimeoutMs: number;
	/** The backends. Their names are unique among all blocks. */
	readonly backends: readonly HaproxyBackendConfig[];
	/** The settings for backends that a template declares itself, and that therefore have no `backend` block. */
	readonly declared: HaproxyBackendConfig;
	/** How often to check whether HAProxy was restarted. */
	readonly pollMs: number;
	/** Timeout for each command sent to HAProxy. */
	readonly timeoutMs: number;
}

export interface HaproxyBackendConfig {
	/** Name of the backend in HAProxy's file. */
	readonly name: string;
	/** `[TAG.]NAME[@DC][~NEAR]`, as in the template function `service`. */
	readonly service: string;
	/**
	 * `dynamic`: servers are added and removed while HAProxy runs. `slots`: a fixed number of servers is reused. `auto`:
	 * `dynamic` if the version and the backend allow it, otherwise `slots`.
	 */
	readonly mode: "auto" | "dynamic" | "slots";
	/** Number of slots in the file. */
	readonly slots: number;
	/** The options that follow the weight on each server's line. */
	readonly serverLine: string;
	/**
	 * After the agent has lost its data, an empty list of instances may be wrong, so it is only applied once it has
	 * persisted for this long.
	 */
	readonly emptyHoldMs: number;
}

/**
 * The complete configuration, parsed once. The rest of the program never reads flags, configuration files or
 * environment variables.
 */
export interface RuntimeConfig {
	/** Warnings about settings that have no effect, or probably do not have the intended effect. */
	readonly warnings?: readonly string[];
	readonly consul: ConsulConfig;
	readonly secrets: VaultConfig;
	readonly nomad: NomadLayer;
	readonly nomadRetry: RetryConfig | undefined;
	/** Whether diffs and recordings may contain secrets. */
	readonly showSecrets: boolean;
	readonly syslog: SyslogConfig | undefined;
	/** The address of the etcd server to read keys from, instead of the agent. */
	readonly etcdAddress?: string;
	readonly templates: readonly TemplateConfig[];
	readonly groups: readonly GroupConfig[];
	readonly exec?: ExecConfig | undefined;
	readonly once: boolean;
	/** With `once`: how long to wait for data. */
	readonly timeoutMs?: number;
	readonly dry: boolean;
	/** With `dry`: print the changes instead of the whole text. */
	readonly diff: boolean;
	/** Write files, but run neither commands nor `verify`, and do not supervise a program; `check` still runs. */
	readonly noCommands: boolean;
	/** Listen address for health, metrics and the status of the templates. */
	readonly http?: { readonly host: string; readonly port: number };
	/**
	 * What disco's web UI shows about this process: nothing (`off`), everything except values (`state`), or also the
	 * latest changes to the files (`changes`).
	 */
	readonly announce: "off" | "state" | "changes";
	/** Reload a template when its source changes. */
	readonly watchTemplates: boolean;
	/** Whether a failed command is retried, in which case it can run more than once for one change. */
	readonly retriesCommands: boolean;
	readonly parseOnly: boolean;
	/** Behave like consul-template even where our default is better. */
	readonly compat: boolean;
	readonly killSignal?: NodeJS.Signals | undefined;
	readonly reloadSignal?: NodeJS.Signals | undefined;
	readonly logLevel: "trace" | "debug" | "info" | "warn" | "error";
	readonly logFormat: "text" | "json" | "ecs";
	readonly logFile?: LogFileConfig | undefined;
	readonly pidFile?: string;
	/** The default wait settings for all templates, if there are any. */
	readonly wait?: WaitConfig | undefined;
	/** Maximum age of stale responses; 0 disables stale queries. */
	readonly maxStaleMs: number;
	readonly blockQueryWaitMs: number;
	/**
	 * Whether, with `-once`, it is an error if a key is still missing after one blocking query. If this is false, the
	 * program waits for the key indefinitely.
	 */
	readonly errOnFailedLookup: boolean;
	readonly haproxy: readonly HaproxyConfig[];
	readonly routes?: RoutesConfig | undefined;
}
