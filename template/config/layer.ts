import type { RoutesLayer } from "../../balancer/settings/index.ts";
import type { Command } from "../../lib/process/command.ts";
import type { AutoAuth, NomadLayer, ServerLayer, VaultLayer } from "../../lib/secrets/blocks.ts";

/**
 * The settings from one source (the flags, a file, or the environment). A setting that the source does not mention is
 * absent. Layers are merged, and later ones override earlier ones.
 */
export interface ConfigLayer {
	readonly consul?: ConsulLayer;
	readonly vault?: VaultLayer;
	readonly autoAuth?: AutoAuth;
	readonly nomad?: NomadLayer;
	readonly templates?: readonly TemplateLayer[];
	readonly groups?: readonly GroupLayer[];
	/** A source of keys other than the agent, in the form `etcd=ADDRESS`. */
	readonly source?: string;
	readonly http?: string;
	readonly announce?: string;
	readonly watchTemplates?: boolean;
	readonly exec?: ExecLayer;
	readonly wait?: WaitLayer;
	readonly dedup?: DedupLayer;
	readonly syslog?: { readonly enabled?: boolean; readonly facility?: string; readonly name?: string };
	readonly logFile?: LogFileLayer;
	readonly delimiters?: { readonly left?: string; readonly right?: string };
	readonly killSignal?: string;
	readonly reloadSignal?: string;
	readonly logLevel?: string;
	readonly logFormat?: string;
	readonly maxStaleMs?: number;
	readonly pidFile?: string;
	readonly blockQueryWaitMs?: number;
	readonly errOnFailedLookup?: boolean;
	readonly templateErrorFatal?: boolean;
	readonly retriesCommands?: boolean;
	readonly haproxy?: readonly HaproxyLayer[];
	readonly routes?: RoutesLayer;
	/** Paths and globs of files whose definitions every template can call. */
	readonly partials?: readonly string[];
}

export interface HaproxyLayer {
	readonly sockets?: readonly string[];
	readonly file?: string;
	readonly reload?: Command;
	readonly reloadTimeoutMs?: number;
	readonly backends?: readonly HaproxyBackendLayer[];
	readonly pollMs?: number;
	readonly timeoutMs?: number;
}

export interface HaproxyBackendLayer {
	readonly name?: string;
	readonly service?: string;
	readonly mode?: string;
	readonly slots?: number;
	readonly serverLine?: string;
	readonly slowStartMs?: number;
	readonly emptyHoldMs?: number;
}

export interface ConsulLayer {
	readonly address?: string;
	readonly namespace?: string;
	readonly token?: string;
	readonly tokenFile?: string;
	readonly auth?: { readonly enabled?: boolean; readonly username?: string; readonly password?: string };
	readonly retry?: RetryLayer;
	readonly ssl?: SslLayer;
	/**
	 * Connection settings are accepted for compatibility, but have no effect, because Node's keep-alive agent does not
	 * need them.
	 */
	readonly transport?: Readonly<Record<string, unknown>>;
}

export interface RetryLayer {
	readonly enabled?: boolean;
	readonly attempts?: number;
	readonly backoffMs?: number;
	readonly maxBackoffMs?: number;
}

export interface SslLayer {
	readonly enabled?: boolean;
	readonly verify?: boolean;
	readonly cert?: string;
	readonly key?: string;
	readonly caCert?: string;
	readonly caCertBytes?: string;
	readonly caPath?: string;
	readonly serverName?: string;
}

export interface WaitLayer {
	readonly enabled?: boolean;
	readonly minMs?: number;
	readonly maxMs?: number;
}

export interface EnvironmentLayer {
	readonly pristine?: boolean;
	readonly custom?: readonly string[];
	readonly allowlist?: readonly string[];
	readonly denylist?: readonly string[];
}

export interface ExecLayer {
	readonly mode?: string;
	readonly enabled?: boolean;
	readonly command?: Command;
	readonly environment?: EnvironmentLayer;
	readonly killSignal?: string;
	readonly killTimeoutMs?: number;
	readonly reloadSignal?: string;
	readonly splayMs?: number;
	readonly timeoutMs?: number;
}

export interface LogFileLayer {
	readonly path?: string;
	readonly rotateBytes?: number;
	readonly rotateMs?: number;
	readonly maxFiles?: number;
}

/** These settings are accepted, but have no effect. */
export interface DedupLayer {
	readonly enabled?: boolean;
	readonly prefix?: string;
	readonly ttlMs?: number;
	readonly maxStaleMs?: number;
	readonly blockQueryWaitMs?: number;
}

export interface TemplateLayer {
	readonly source?: string;
	readonly contents?: string;
	readonly destination?: string;
	readonly engine?: string;
	readonly command?: Command;
	readonly commandTimeoutMs?: number;
	readonly exec?: ExecLayer;
	readonly mode?: number;
	readonly user?: string;
	readonly group?: string;
	readonly uid?: number;
	readonly gid?: number;
	readonly backup?: boolean;
	readonly createDirs?: boolean;
	readonly errorOnMissingKey?: boolean;
	readonly errorFatal?: boolean;
	readonly leftDelimiter?: string;
	readonly rightDelimiter?: string;
	readonly wait?: WaitLayer;
	readonly sandboxPath?: string;
	readonly functionDenylist?: readonly string[];
	readonly partials?: readonly string[];
	readonly check?: Command;
	readonly checkTimeoutMs?: number;
	readonly minBytes?: number;
	readonly minMatches?: readonly { readonly pattern?: string; readonly count?: number }[];
	readonly verify?: Command;
	readonly verifyTimeoutMs?: number;
	readonly onFail?: string;
	readonly commandAtStart?: boolean;
	readonly maxAgeMs?: number;
	readonly onStale?: string;
	readonly forEach?: string;
	readonly prune?: boolean;
}

export interface GroupLayer {
	readonly name?: string;
	readonly templates?: readonly TemplateLayer[];
	readonly command?: Command;
	readonly commandTimeoutMs?: number;
	readonly exec?: ExecLayer;
	readonly verify?: Command;
	readonly verifyTimeoutMs?: number;
	readonly onFail?: string;
	readonly commandAtStart?: boolean;
	readonly maxAgeMs?: number;
	readonly onStale?: string;
	readonly errorFatal?: boolean;
	readonly wait?: WaitLayer;
}

/**
 * Merges two layers; `later` overrides `earlier`. Blocks are merged key by key. The lists of templates, groups,
 * partials, `haproxy` blocks and environment variables are concatenated.
 */
export function mergeLayers(earlier: ConfigLayer, later: ConfigLayer): ConfigLayer {
	return {
		...earlier,
		...later,
		...mergeSetting("consul", earlier.consul, later.consul, mergeConsul),
		...mergeSetting("vault", earlier.vault, later.vault, mergeServer),
		...mergeSetting("nomad", earlier.nomad, later.nomad, mergeServer),
		...mergeSetting("exec", earlier.exec, later.exec, mergeExec),
		...mergeSetting("wait", earlier.wait, later.wait, mergeShallow),
		...mergeSetting("dedup", earlier.dedup, later.dedup, mergeShallow),
		...mergeSetting("routes", earlier.routes, later.routes, mergeShallow),
		...mergeSetting("syslog", earlier.syslog, later.syslog, mergeShallow),
		...mergeSetting("logFile", earlier.logFile, later.logFile, mergeShallow),
		...mergeSetting("delimiters", earlier.delimiters, later.delimiters, mergeShallow),
		...mergeSetting("templates", earlier.templates, later.templates, (a, b) => [...a, ...b]),
		...mergeSetting("groups", earlier.groups, later.groups, (a, b) => [...a, ...b]),
		...mergeSetting("partials", earlier.partials, later.partials, concatenate),
		...mergeSetting("haproxy", earlier.haproxy, later.haproxy, (a, b) => [...a, ...b]),
	};
}

function mergeConsul(earlier: ConsulLayer, later: ConsulLayer): ConsulLayer {
	return {
		...earlier,
		...later,
		...mergeSetting("auth", earlier.auth, later.auth, mergeShallow),
		...mergeSetting("retry", earlier.retry, later.retry, mergeShallow),
		...mergeSetting("ssl", earlier.ssl, later.ssl, mergeShallow),
	};
}

/** Merges the connection settings for Vault or Nomad. */
function mergeServer<T extends ServerLayer>(earlier: T, later: T): T {
	return {
		...earlier,
		...later,
		...mergeSetting("retry", earlier.retry, later.retry, mergeShallow),
		...mergeSetting("ssl", earlier.ssl, later.ssl, mergeShallow),
		...mergeSetting("transport", earlier.transport, later.transport, mergeShallow),
	};
}

function mergeExec(earlier: ExecLayer, later: ExecLayer): ExecLayer {
	return {
		...earlier,
		...later,
		...mergeSetting("environment", earlier.environment, later.environment, (a, b) => ({
			...a,
			...b,
			...mergeSetting("custom", a.custom, b.custom, concatenate),
			...mergeSetting("allowlist", a.allowlist, b.allowlist, concatenate),
			...mergeSetting("denylist", a.denylist, b.denylist, concatenate),
		})),
	};
}

const concatenate = (a: readonly string[], b: readonly string[]) => [...a, ...b];

function mergeShallow<T extends object>(earlier: T, later: T): T {
	return { ...earlier, ...later };
}

/**
 * Returns `{ [name]: merge(a, b) }` if both layers have the setting; otherwise `{}`, because the caller has already
 * copied the one that exists.
 */
function mergeSetting<Name extends string, T>(
	name: Name,
	earlier: T | undefined,
	later: T | undefined,
	merge: (a: T, b: T) => T,
): Partial<Record<Name, T>> {
	if (earlier === undefined || later === undefined) return {};
	return { [name]: merge(earlier, later) } as Partial<Record<Name, T>>;
}
