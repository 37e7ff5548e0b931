import type { SocketAddress } from "../../lib/haproxy/index.ts";
import type { SyslogConfig } from "../../lib/log/syslog.ts";
import type { Command } from "../../lib/process/command.ts";
import type { EnvironmentFilter } from "../../lib/process/environment.ts";
import type { StopScope } from "../../lib/process/supervisor.ts";
import type { NomadLayer } from "../../lib/secrets/blocks.ts";
import type { VaultConfig } from "../../lib/secrets/settings.ts";
import type { RoutesConfig } from "./routes.ts";

/** How long to wait until no more changes come before a template is rendered again. */
export interface WaitConfig {
	readonly minMs: number;
	readonly maxMs: number;
}

export interface TemplateConfig {
	/** Path of the template. Exactly one of `source` and `contents` must be set; otherwise the template fails when it is loaded. */
	readonly source?: string;
	readonly contents?: string;
	/** Path of the file to write; empty if none was given, which only `-dry` allows. */
	readonly destination: string;
	readonly engine: "go" | "handlebars";
	readonly command?: Command;
	readonly commandTimeoutMs: number;
	readonly commandEnvironment: EnvironmentFilter;
	/** Permission bits; if undefined, an existing file keeps its own, and a new one gets 0644. */
	readonly mode?: number;
	/** Name or ID of the file's owner. */
	readonly user?: string;
	readonly group?: string;
	readonly backup: boolean;
	/** As in consul-template, a symbolic link is replaced, and a different mode alone causes no write. */
	readonly compat?: boolean;
	readonly createDirs: boolean;
	readonly errorOnMissingKey: boolean;
	/** Whether a failed rendering ends the program; if undefined, the mode decides (`-once`, `-compat`). */
	readonly errorFatal?: boolean;
	readonly leftDelimiter: string;
	readonly rightDelimiter: string;
	/** Overrides the global setting; undefined: the global one applies. */
	readonly wait?: WaitConfig;
	readonly sandboxPath?: string;
	/** Globs of functions that fail when they are called. */
	readonly functionDenylist: readonly string[];
	/** Paths and globs of files whose definitions the template can call. */
	readonly partials: readonly string[];
	/** Checks that a new file must pass before it replaces the destination. */
	readonly limits: LimitsConfig;
	/** A command that runs after `command` and fails if the new file does not work. */
	readonly verify?: Command;
	readonly verifyTimeoutMs: number;
	/** The reaction to a failure of the command or of `verify`. */
	readonly onFail: OnFail;
	/** How long the data can be unconfirmed before `onStale` takes effect; undefined: without limit. */
	readonly maxAgeMs?: number;
	readonly onStale: OnStale;
	/** A pipeline in the Go template language. The template is executed once for each of its elements, with the element as dot. */
	readonly forEach?: string;
	/** Whether to remove the files of elements that no longer exist. */
	readonly prune: boolean;
}

/** `keep`: the new file stays. `rollback`: the previous file is restored and the command runs again. */
export type OnFail = "keep" | "rollback";

/**
 * The reaction to data that is too old: `keep` the file and log it, replace the file with an `empty` one, or `fail`, which ends
 * the program.
 */
export type OnStale = "keep" | "empty" | "fail";

export interface LimitsConfig {
	/** A command that must exit with status 0; `{{.Src}}` in it is the path of the new file. */
	readonly check?: Command;
	readonly checkTimeoutMs: number;
	readonly minBytes: number;
	/** RE2 expressions (`^` and `$` match at lines) and how often each must match at least. */
	readonly minMatches: readonly { readonly pattern: string; readonly count: number }[];
}

/** Templates that are written together or not at all, with one command after that. */
export interface GroupConfig {
	readonly name: string;
	/** The templates. They have no actions and no `wait` of their own. */
	readonly templates: readonly TemplateConfig[];
	readonly actions: ActionsConfig;
	readonly wait?: WaitConfig;
}

/** The actions after files have been replaced. */
export type ActionsConfig = Pick<
	TemplateConfig,
	| "command"
	| "commandTimeoutMs"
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
	/** Set if `address` is not just the default, which the user's profile may replace. */
	readonly isAddressGiven?: true;
	readonly token?: string;
	readonly tokenFile?: string;
	/** `user` or `user:password`. */
	readonly auth?: string;
	/** Retries; if undefined, the first error ends the program. */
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
 * How the command of `-exec` is run. `supervise`: it is a program, and disco-template ends with it. `command`: it ends, and runs again
 * after each change. The other two start as a program and become a command if they end: `reload-word` (`nginx -s reload`) with any
 * status, `reload-option` (`--reload`) only with 0.
 */
export type ExecMode = "supervise" | "command" | "reload-word" | "reload-option";

export interface ExecConfig {
	readonly command: Command;
	readonly mode: ExecMode;
	/** Time limit of a command that ends; 0 means no limit. */
	readonly timeoutMs: number;
	readonly environment: EnvironmentFilter;
	readonly scope: StopScope;
	readonly killSignal: NodeJS.Signals | undefined;
	readonly killTimeoutMs: number;
	/** Signal that is sent after a change instead of a restart. With `none`, the program notices changes itself. */
	readonly reloadSignal?: NodeJS.Signals | "none" | undefined;
	/** Maximum of the random wait before a reload or a restart. */
	readonly splayMs: number;
}

export interface LogFileConfig {
	readonly path: string;
	/** Size at which a new file is started; 0: no limit. */
	readonly rotateBytes: number;
	readonly rotateMs: number;
	/** Number of old files that are kept; 0 keeps all, -1 none. */
	readonly maxFiles: number;
}

export interface DedupConfig {
	readonly prefix: string;
	readonly ttlMs: number;
}

/** Address at which HAProxy accepts commands. */
export type { SocketAddress };

/** HAProxy processes with the same configuration, whose servers are kept equal to the catalog (docs/reference/load-balancing.md). */
export interface HaproxyConfig {
	/** At least one socket; all get the same servers. */
	readonly sockets: readonly SocketAddress[];
	/** The file that HAProxy reads, which one of the templates must write; undefined if disco-template does not write it. */
	readonly file?: string | undefined;
	/** Command that makes HAProxy read the file again. */
	readonly reload?: Command | undefined;
	readonly reloadTimeoutMs: number;
	/** The backends. Their names are unique among all blocks. */
	readonly backends: readonly HaproxyBackendConfig[];
	/** The settings of the backends that templates declare. */
	readonly declared: HaproxyBackendConfig;
	/** How often to check whether HAProxy was restarted. */
	readonly pollMs: number;
	/** Time-out of each command to HAProxy. */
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
	/** How long an empty answer must last before it is accepted after the agent has lost its data. */
	readonly emptyHoldMs: number;
}

/** The complete configuration, parsed once. The rest of the program never reads flags, files or variables. */
export interface RuntimeConfig {
	/** Messages about settings that have no effect, or probably not the intended one. */
	readonly warnings?: readonly string[];
	readonly consul: ConsulConfig;
	readonly secrets: VaultConfig;
	readonly nomad: NomadLayer;
	readonly nomadRetry: RetryConfig | undefined;
	/** Diffs and recordings may contain secrets. */
	readonly showSecrets: boolean;
	readonly syslog: SyslogConfig | undefined;
	/** Address of an etcd from which keys are read instead of the agent. */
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
	/** The state that disco's web UI shows: none, everything except values, or also the last changes of the files. */
	readonly announce: "off" | "state" | "changes";
	/** Reload a template when its source changes. */
	readonly watchTemplates: boolean;
	/** Whether a command may run more than once for one change. */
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
	/** Default quiescence timer of all templates; undefined: none. */
	readonly wait?: WaitConfig | undefined;
	/** Maximum age of stale answers; 0 turns stale queries off. */
	readonly maxStaleMs: number;
	readonly blockQueryWaitMs: number;
	/** With `-once`, a key that does not exist is an error after one wait; otherwise the program would wait for it forever. */
	readonly errOnFailedLookup: boolean;
	readonly dedup?: DedupConfig | undefined;
	readonly haproxy: readonly HaproxyConfig[];
	readonly routes?: RoutesConfig | undefined;
}
