import { type ClientOptions, parseBasicAuth } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type LogFormat, type LogLevel, logLevels, parseLogFormat, parseLogLevel } from "../../lib/log/index.ts";
import { type SyslogConfig, syslogConfig } from "../../lib/log/syslog.ts";
import { expandHome } from "../../lib/node/config-paths.ts";
import { toInvocation } from "../../lib/process/command.ts";
import type { EnvironmentFilter } from "../../lib/process/environment.ts";
import { isNoSignal } from "../../lib/process/signal-name.ts";
import type { VaultConfig } from "../../lib/secrets/settings.ts";
import { parseReadyProbe } from "../rolling/ready.ts";
import type { RollingConfig } from "../rolling/rolling.ts";
import type { NameOptions, Variables } from "../variables/environment.ts";
import { type VariableFormat, variableFormats } from "../variables/format.ts";
import {
	parseMapping,
	parsePrefix,
	parseSecret,
	parseServiceLinks,
	parseServiceQuery,
	type Source,
} from "../variables/source.ts";
import type { Layer } from "./config-schema.ts";
import { type OnChange, parseOnChange } from "./on-change.ts";
import { parseSignal } from "./signal-name.ts";

/** The command to run. */
export interface Command {
	/** The program and its exact arguments. A single word that contains spaces is a command line for `/bin/sh`. */
	readonly words: readonly string[];
	readonly killSignal: NodeJS.Signals | undefined;
	/** Whether the user has left `killSignal` as it is. */
	readonly isKillSignalDefault?: boolean;
	/** Time between the kill signal and SIGKILL. */
	readonly killTimeoutMs: number;
	/** Maximum random delay before the command is stopped for a restart. */
	readonly splayMs: number;
}

/** The complete configuration of disco-env. "The child" is the running command. */
export interface Config {
	/** How to connect to the agent. */
	readonly client: ClientOptions;
	/** The paths from `-config`, and the problem if their files have been refused since this configuration was read. */
	readonly origin?: { readonly paths: readonly string[]; refusal?: string };
	/** How to connect to Vault. */
	readonly secrets: VaultConfig;
	/** The sources of the variables. Later sources override earlier ones. */
	readonly sources: readonly Source[];
	/** How keys are turned into variable names. */
	readonly names: NameOptions;
	/** Whether variables in disco-env's own environment take precedence over those from the sources. */
	readonly keepExisting: boolean;
	/** Whether the child gets only the variables from the sources, without disco-env's own environment. */
	readonly pristine: boolean;
	/** The `exec.env` block, which adds variables to the child's environment or removes them. */
	readonly filter: EnvironmentFilter;
	/** The command, or undefined if disco-env only writes a file. */
	readonly command: Command | undefined;
	readonly onChange: OnChange;
	/** Whether a change that could not be applied is tried again while disco-env runs. */
	readonly retriesCommands: boolean;
	/** Whether the `-on-change` command runs at the start even if the file is up to date, unless there is a child. */
	readonly runsCommandAtStart: boolean;
	/** How long the `-on-change` command may run, and how long to wait between SIGTERM and SIGKILL. */
	readonly changeLimits: { readonly timeoutMs: number; readonly killTimeoutMs: number };
	/** Where to write the variables (`-` is standard output) and in which format. If undefined, they are not written. */
	readonly file: { readonly path: string; readonly format: VariableFormat } | undefined;
	/** File in which the variables are saved, so that the command can start while the agent is unavailable. */
	readonly cachePath: string | undefined;
	/** Whether the cache also stores the variables from Vault. */
	readonly cachesSecrets: boolean;
	/** Variables that are used if neither a source nor disco-env's own environment contains them. */
	readonly defaults: Variables;
	/** The settings for rolling restarts, or undefined if restarts are not coordinated with other machines. */
	readonly rolling: RollingConfig | undefined;
	/** Whether to read the sources only once, and then run the child until it exits. */
	readonly once: boolean;
	/** The signal that stops both the child and disco-env, if any. */
	readonly killSignal: NodeJS.Signals | undefined;
	readonly reloadSignal: NodeJS.Signals | undefined;
	/** How long to wait for changes to settle before each start. */
	readonly wait: { readonly minMs: number; readonly maxMs: number } | undefined;
	/** How failed reads are retried. `attemptsMax` applies only with `once`. */
	readonly retry: { readonly attemptsMax: number; readonly firstMs: number; readonly maxMs: number };
	/**
	 * Maximum age of a stale response. If the responding server has been out of contact with the leader for longer, the
	 * leader is queried instead. 0 means always query the leader.
	 */
	readonly maxStaleMs: number;
	readonly logLevel: LogLevel;
	readonly logFormat: LogFormat;
	readonly syslog: SyslogConfig | undefined;
	readonly pidFile: string | undefined;
	/** Address of the status server, if there is one. */
	readonly http: string | undefined;
	/** Whether to behave exactly like envconsul. */
	readonly compat: boolean;
}

/**
 * Keys whose lists are concatenated when layers (the configuration files and the command line) are merged. For all
 * other keys, the value of a later layer replaces the earlier one.
 */
const appendedKeys: ReadonlySet<string> = new Set(["prefix", "secret", "service", "service_links", "map", "default"]);

/** Merges layers key by key; later ones override earlier ones, and lists of sources are concatenated. */
export function mergeLayers(layers: readonly Layer[]): Layer {
	return layers.reduce<Record<string, unknown>>((merged, layer) => merge(merged, layer), {}) as Layer;
}

function merge(base: Readonly<Record<string, unknown>>, override: object): Record<string, unknown> {
	const merged: Record<string, unknown> = { ...base };
	for (const [key, value] of Object.entries(override)) {
		const baseValue = merged[key];
		if (appendedKeys.has(key) && Array.isArray(baseValue)) merged[key] = [...baseValue, ...(value as unknown[])];
		else if (isObject(baseValue) && isObject(value)) merged[key] = merge(baseValue, value);
		else if (value !== undefined) merged[key] = value;
	}
	return merged;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}

/**
 * Builds the configuration from the merged settings. `environment` is disco-env's own environment, and `client` holds
 * the agent settings that came from it.
 *
 * Errors: `CONFIG_COMMAND_MISSING`, `CONFIG_SOURCES_MISSING`, `CONFIG_LOG_LEVEL`, `SIGNAL_UNKNOWN`, and those of
 * `parsePrefix` and `parseServiceQuery`.
 */
export function buildConfig(
	layer: Layer,
	options: {
		readonly environment: Readonly<Record<string, string | undefined>>;
		readonly client: ClientOptions;
		readonly once: boolean;
		readonly compat: boolean;
	},
): Config {
	const { environment, compat } = options;

	const sources = parseSources(layer, environment, compat);
	const file = parseOutputFile(layer);
	// Standard output cannot be rewritten after a change, so printing the variables implies `-once`.
	const once = options.once || file?.path === "-";
	const onChange = parseOnChange(layer.on_change ?? "restart");
	const command = parseCommand(layer, file !== undefined, compat);

	if (command === undefined && onChange.kind === "signal") {
		throw new DiscoError("CONFIG_COMMAND_MISSING", "on-change signal=NAME needs a command to send the signal to");
	}
	if (sources.length === 0 && !compat) {
		throw new DiscoError(
			"CONFIG_SOURCES_MISSING",
			"nothing to read: specify -prefix PATH, -secret PATH, -service NAME, -service-query NAME or -map NAME=KEY",
		);
	}

	// With -once, disco-env often runs as part of another command, whose output should not be cluttered with log lines.
	const defaultLogLevel = once || compat ? "WARN" : "INFO";
	const environmentLogLevel = environment["CT_LOG"] ?? environment["ENVCONSUL"];

	return {
		client: buildClientOptions(layer, options.client),
		secrets: {
			vault: layer.vault ?? {},
			autoAuth: layer.auto_auth,
			once,
			keepsRunning: !once || command !== undefined,
			dry: false,
			compat,
		},
		sources,
		names: {
			sanitize: layer.sanitize ?? false,
			upcase: layer.upcase ?? false,
			separator: layer.separator,
			includesFolderKeys: compat,
			skipsNonStrings: compat,
		},
		keepExisting: layer.keep_existing ?? false,
		pristine: layer.pristine ?? false,
		filter: buildEnvironmentFilter(layer),
		command,
		onChange,
		runsCommandAtStart: (layer.command_at_start ?? !options.compat) && !options.once,
		retriesCommands: layer.command_retry ?? true,
		changeLimits: {
			timeoutMs: layer.exec?.timeout || changeTimeoutMsDefault,
			killTimeoutMs: layer.exec?.kill_timeout ?? killTimeoutMsDefault,
		},
		file,
		cachePath: layer.cache ? expandHome(layer.cache) : undefined,
		cachesSecrets: layer.cache_secrets ?? false,
		defaults: parseDefaults(layer.default ?? []),
		rolling: parseRollingConfig(layer.restart),
		once,
		killSignal: optionalSignal(layer.kill_signal ?? "SIGINT", "kill_signal"),
		reloadSignal: optionalSignal(layer.reload_signal ?? "SIGHUP", "reload_signal"),
		wait: resolveWait(layer.wait),
		retry: buildRetryConfig(layer),
		maxStaleMs: layer.max_stale ?? 2_000,
		logLevel: requireLogLevel(layer.log_level ?? environmentLogLevel ?? defaultLogLevel),
		logFormat: parseLogFormat(layer.log_format ?? "text", "log_format"),
		syslog: syslogConfig(layer.syslog, compat ? "envconsul" : "disco-env"),
		pidFile: layer.pid_file || undefined,
		http: layer.http || undefined,
		compat,
	};
}

function buildEnvironmentFilter(layer: Layer): EnvironmentFilter {
	const filter = layer.exec?.env;
	return {
		pristine: filter?.pristine ?? false,
		custom: filter?.custom ?? [],
		allow: [...(filter?.allowlist ?? []), ...(filter?.whitelist ?? [])],
		deny: [...(filter?.denylist ?? []), ...(filter?.blacklist ?? [])],
	};
}

function buildRetryConfig(layer: Layer): Config["retry"] {
	const retry = layer.consul?.retry;
	return {
		attemptsMax: retry?.enabled === false ? 1 : retriesToAttempts(retry?.attempts ?? 12),
		firstMs: retry?.backoff ?? layer.retry ?? 250,
		maxMs: retry?.max_backoff ?? 60_000,
	};
}

/** Converts the configured number of retries to the total number of attempts. 0 retries means no limit. */
function retriesToAttempts(retries: number): number {
	return retries <= 0 ? Number.POSITIVE_INFINITY : retries + 1;
}

/**
 * Returns all sources in the order in which they are applied. With `stringPrefix` (compat mode), the prefix `app` also
 * matches `app2/key`, as in envconsul.
 */
function parseSources(
	layer: Layer,
	environment: Readonly<Record<string, string | undefined>>,
	stringPrefix: boolean,
): readonly Source[] {
	const prefixes = (layer.prefix ?? []).flatMap(({ path, format, no_prefix, optional: isOptional }) =>
		path === undefined
			? []
			: parsePrefix(path, {
					env: environment,
					stringPrefix,
					withPath: no_prefix === false,
					optional: isOptional ?? false,
					...(format === undefined ? {} : { format }),
				}),
	);

	const services = (layer.service ?? []).flatMap((service) =>
		service.query === undefined
			? []
			: parseServiceQuery(service.query, {
					...(service.format_id === undefined ? {} : { id: service.format_id }),
					...(service.format_name === undefined ? {} : { name: service.format_name }),
					...(service.format_address === undefined ? {} : { address: service.format_address }),
					...(service.format_tag === undefined ? {} : { tag: service.format_tag }),
					...(service.format_port === undefined ? {} : { port: service.format_port }),
				}),
	);

	const links = (layer.service_links ?? []).map(parseServiceLinks);
	const keys = (layer.map ?? []).map(parseMapping);
	// Secrets come last so that they override keys. More people may write keys, and they must not be able to replace a
	// secret.
	const secrets = (layer.secret ?? []).map((block) => parseSecret(block, environment));

	const sources = [...prefixes, ...services, ...links, ...keys, ...secrets];
	// A source that is listed twice is used once, at its last position and with its last options.
	return sources.filter((source, index) => sources.findLastIndex(({ id }) => id === source.id) === index);
}

/** Returns the file to write. `-format` without a file prints to standard output. */
function parseOutputFile({ file, format }: Layer): Config["file"] {
	if (!file && format === undefined) return undefined;
	const knownFormat = variableFormats.find((each) => each === (format ?? "dotenv"));
	if (knownFormat === undefined) {
		throw new DiscoError(
			"CONFIG_FORMAT_UNKNOWN",
			`invalid format "${format}"; expected one of ${variableFormats.join(", ")}`,
		);
	}
	return { path: expandHome(file || "-"), format: knownFormat };
}

function parseDefaults(texts: readonly string[]): Variables {
	return new Map(
		texts.map((text): [string, string] => {
			const equalsIndex = text.indexOf("=");
			if (equalsIndex < 1)
				throw new DiscoError("CONFIG_DEFAULT_INVALID", `invalid default "${text}"; expected NAME=VALUE`);
			return [text.slice(0, equalsIndex), text.slice(equalsIndex + 1)];
		}),
	);
}

const changeTimeoutMsDefault = 300_000;
const killTimeoutMsDefault = 30_000;
const readyTimeoutMsDefault = 60_000;

function parseRollingConfig(restart: Layer["restart"]): RollingConfig | undefined {
	if (restart === undefined) return undefined;
	const { limit = 1, abort_after: abortAfter = 1 } = restart;
	const lock = (restart.lock ?? "").replace(/^\/+|\/+$/g, "");
	if (lock === "") {
		throw new DiscoError("CONFIG_RESTART_LOCK", "restart: specify the lock's KV path, as in -restart-lock service/api");
	}

	for (const [name, value] of [
		["restart-limit", limit],
		["abort-after", abortAfter],
	] as const) {
		if (value < 1) throw new DiscoError("CONFIG_RESTART_NUMBER", `${name} must be at least 1 (got ${value})`);
	}

	return {
		lock,
		limit,
		abortAfter,
		ready: restart.ready === undefined ? undefined : parseReadyProbe(restart.ready),
		readyTimeoutMs: restart.ready_timeout ?? readyTimeoutMsDefault,
	};
}

/** Returns the command, or undefined if it is optional and none is configured. */
function parseCommand(layer: Layer, isOptional: boolean, compat: boolean): Command | undefined {
	const exec = layer.exec ?? {};
	const words = exec.enabled === false ? [] : (exec.command ?? []);
	if (words.length === 0 && isOptional) return undefined;
	if (words.length === 0 || words[0]?.trim() === "") {
		throw new DiscoError(
			"CONFIG_COMMAND_MISSING",
			"no command to run: specify it after the options, as in disco-env -prefix app env",
		);
	}

	return {
		words,
		killSignal: optionalSignal(exec.kill_signal ?? (compat ? "SIGINT" : defaultKillSignal(words)), "exec.kill_signal"),
		isKillSignalDefault: exec.kill_signal === undefined,
		killTimeoutMs: exec.kill_timeout ?? killTimeoutMsDefault,
		splayMs: exec.splay ?? layer.splay ?? 0,
	};
}

/** uWSGI takes SIGTERM for a reload, after which it still has its old variables. */
function defaultKillSignal(words: readonly string[]): NodeJS.Signals {
	const { program } = toInvocation(words.length === 1 ? { text: words[0] ?? "" } : { argv: words });
	return /(?:^|\/)(?:py)?uwsgi(?:-core|_python\d*)?$/.test(program) ? "SIGINT" : "SIGTERM";
}

function optionalSignal(text: string, keyName: string): NodeJS.Signals | undefined {
	return isNoSignal(text) ? undefined : parseSignal(text, keyName);
}

function resolveWait(wait: Layer["wait"]): Config["wait"] {
	if (wait?.min === undefined || wait.min <= 0) return undefined;
	return { minMs: wait.min, maxMs: wait.max ?? wait.min * 4 };
}

function requireLogLevel(text: string): LogLevel {
	const level = parseLogLevel(text);
	if (level === undefined) {
		throw new DiscoError("CONFIG_LOG_LEVEL", `invalid log level "${text}"; expected one of ${logLevels.join(", ")}`);
	}
	return level;
}

/**
 * Returns the token from the configuration files and flags, falling back to the environment. A token file takes
 * precedence over a token.
 */
function tokenOptions(layer: Layer, { token, tokenFile }: ClientOptions): Pick<ClientOptions, "token" | "tokenFile"> {
	const configuredToken = layer.consul?.token ?? layer.token;
	if (layer.consul?.token_file) return { tokenFile: layer.consul.token_file };
	if (configuredToken) return { token: configuredToken };
	if (tokenFile !== undefined) return { tokenFile };
	return token === undefined ? {} : { token };
}

/**
 * Combines the agent settings from the configuration with those from environment variables (the second argument). The
 * configuration takes precedence.
 */
export function buildClientOptions(layer: Layer, { token, tokenFile, ...environment }: ClientOptions): ClientOptions {
	const { address } = layer.consul ?? {};
	const ssl = layer.consul?.ssl ?? layer.ssl;
	const basicAuth = configuredBasicAuth(layer);

	const environmentToken = {
		...(token === undefined ? {} : { token }),
		...(tokenFile === undefined ? {} : { tokenFile }),
	};

	return {
		...environment,
		...(address === undefined || address === "" ? {} : { address }),
		...tokenOptions(layer, environmentToken),
		...(basicAuth === undefined ? {} : { basicAuth }),
		...(ssl?.enabled === undefined ? {} : { tlsEnabled: ssl.enabled }),
		...configuredTransportOptions(layer),
		tls: { ...environment.tls, ...configuredTlsOptions(ssl) },
	};
}

/** Returns the credentials from the `auth` block, or undefined if it is missing, disabled or has no user name. */
function configuredBasicAuth(layer: Layer): ClientOptions["basicAuth"] {
	const auth = layer.consul?.auth ?? layer.auth;
	if (auth === undefined || auth.enabled === false || auth.username === undefined) return undefined;
	return parseBasicAuth(`${auth.username}:${auth.password ?? ""}`);
}

/** Returns the timeouts that the `transport` block sets. An idle timeout of 0 disables keep-alive. */
function configuredTransportOptions(layer: Layer): Pick<ClientOptions, "connectTimeoutMs" | "idleConnectionMs"> {
	const transport = layer.consul?.transport;
	const idleMs = transport?.disable_keep_alives === true ? 0 : transport?.idle_conn_timeout;
	return {
		...(transport?.dial_timeout === undefined ? {} : { connectTimeoutMs: transport.dial_timeout }),
		...(idleMs === undefined ? {} : { idleConnectionMs: idleMs }),
	};
}

/** Returns the TLS options that an `ssl` block sets. Empty strings count as not set. */
function configuredTlsOptions(ssl: Layer["ssl"]): NonNullable<ClientOptions["tls"]> {
	return {
		...(ssl?.verify === undefined ? {} : { verify: ssl.verify }),
		...(ssl?.cert ? { certFile: ssl.cert } : {}),
		...(ssl?.key ? { keyFile: ssl.key } : {}),
		...(ssl?.ca_cert ? { caFile: ssl.ca_cert } : {}),
		...(ssl?.ca_cert_bytes ? { caText: ssl.ca_cert_bytes } : {}),
		...(ssl?.ca_path ? { caFolder: ssl.ca_path } : {}),
		...(ssl?.server_name ? { serverName: ssl.server_name } : {}),
	};
}
