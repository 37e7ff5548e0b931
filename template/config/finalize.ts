import { routesConfig } from "../../balancer/settings/index.ts";
import { omitUndefined } from "../../lib/collections/omit-undefined.ts";
import { DiscoError } from "../../lib/errors.ts";
import { parseLogFormat, parseLogLevel } from "../../lib/log/index.ts";
import { syslogConfig } from "../../lib/log/syslog.ts";
import { expandHome } from "../../lib/node/config-paths.ts";
import type { Command } from "../../lib/process/command.ts";
import type { EnvironmentFilter } from "../../lib/process/environment.ts";
import { usesSourcePlaceholder } from "./commands.ts";
import { resolveExecMode } from "./exec-mode.ts";
import type { CommandLine } from "./flags.ts";
import { haproxyConfigs, withReloads } from "./haproxy.ts";
import type {
	ConfigLayer,
	ConsulLayer,
	EnvironmentLayer,
	ExecLayer,
	GroupLayer,
	LogFileLayer,
	RetryLayer,
	SslLayer,
	TemplateLayer,
} from "./layer.ts";
import type {
	ConsulConfig,
	ExecConfig,
	GroupConfig,
	LimitsConfig,
	LogFileConfig,
	OnFail,
	OnStale,
	RetryConfig,
	RuntimeConfig,
	TemplateConfig,
	TlsConfig,
} from "./types.ts";
import { parseListenAddress, parseSignal, resolveWaitConfig } from "./values.ts";

/** The settings that exist only on the command line. They determine how the program runs. */
type RunMode = Pick<
	CommandLine,
	"once" | "dry" | "diff" | "showSecrets" | "noCommands" | "timeoutMs" | "parseOnly" | "compat"
>;

/**
 * Validates the merged settings from files, flags and the environment, and fills in all defaults
 * (test/conformance/template/RUNNER.md "Flags", "Configuration"). `mode.compat` selects consul-template's behavior and
 * defaults. Errors: `LOG_LEVEL_UNKNOWN`, `SIGNAL_UNKNOWN`, `WAIT_INVALID`, `ENGINE_UNKNOWN`, `CONFIG_UNSUPPORTED`.
 */
export function finalizeConfig(layer: ConfigLayer, mode: RunMode): RuntimeConfig {
	const logLevel = parseLogLevel(layer.logLevel ?? (mode.compat ? "WARN" : "INFO"));
	if (logLevel === undefined) {
		throw new DiscoError(
			"LOG_LEVEL_UNKNOWN",
			`unknown log level "${layer.logLevel}"; use trace, debug, info, warn or err`,
		);
	}

	const killSignal = parseSignal(layer.killSignal ?? "SIGINT", "kill_signal");
	const reloadSignal = parseSignal(layer.reloadSignal ?? "SIGHUP", "reload_signal");
	const exec = mode.noCommands ? undefined : execConfig(layer.exec, mode);
	const wait = mode.once ? undefined : resolveWaitConfig(layer.wait);

	// A preview often uses the configuration of a running daemon, so it must not touch that daemon's log file, PID file
	// or port.
	const isPreview = (mode.dry || mode.parseOnly) && !mode.compat;
	const logFile = isPreview ? undefined : logFileConfig(layer.logFile);

	const etcdAddress = parseEtcdSource(layer.source);
	if (etcdAddress !== undefined) rejectUnsupportedWithEtcd(layer);

	const haproxy = haproxyConfigs(layer.haproxy ?? []);
	const isOneOffPreview = isPreview && (mode.once || mode.parseOnly);
	const httpAddress = isOneOffPreview ? undefined : layer.http;
	const pidFile = isPreview ? undefined : layer.pidFile;

	return Object.freeze({
		consul: consulConfig(layer.consul ?? {}, mode),
		secrets: secretsConfig(layer, mode, exec),
		nomad: layer.nomad ?? {},
		nomadRetry: retryConfig(nomadRetryLayer(layer), mode),
		showSecrets: mode.showSecrets ?? false,
		syslog: syslogConfig(layer.syslog, mode.compat ? "consul-template" : "disco-template"),
		...optional("etcdAddress", etcdAddress),
		templates: withReloads(
			(layer.templates ?? []).map((template) => templateConfig(template, layer, mode)),
			haproxy,
		),
		groups: (layer.groups ?? []).map((group) => groupConfig(group, layer, mode)),
		exec,
		once: mode.once,
		...optional("timeoutMs", mode.timeoutMs),
		dry: mode.dry,
		diff: mode.diff,
		noCommands: mode.noCommands,
		...(httpAddress ? { http: parseListenAddress(httpAddress) } : {}),
		announce: parseAnnounce(layer.announce),
		retriesCommands: layer.retriesCommands ?? true,
		watchTemplates: layer.watchTemplates ?? false,
		parseOnly: mode.parseOnly,
		compat: mode.compat,
		killSignal,
		reloadSignal,
		logLevel,
		logFormat: parseLogFormat(layer.logFormat ?? "text", "log_format"),
		logFile,
		...(pidFile ? { pidFile: expandHome(pidFile) } : {}),
		wait,
		maxStaleMs: layer.maxStaleMs ?? 2_000,
		blockQueryWaitMs: layer.blockQueryWaitMs ?? 60_000,
		errOnFailedLookup: layer.errOnFailedLookup ?? false,
		haproxy,
		routes: layer.routes && routesConfig(layer.routes),
	});
}

function rejectUnsupportedWithEtcd(layer: ConfigLayer): void {
	if (layer.routes !== undefined) {
		throw new DiscoError(
			"CONFIG_UNSUPPORTED",
			"the routes block does not work with etcd as the source, because it needs services",
		);
	}
}

function secretsConfig(layer: ConfigLayer, mode: RunMode, exec: ExecConfig | undefined): RuntimeConfig["secrets"] {
	// Even with `-once`, the process keeps running for as long as the program that it has started.
	const startsProgram = exec !== undefined && !mode.dry;
	const keepsRunning = !mode.parseOnly && (!mode.once || startsProgram);

	return {
		vault: layer.vault ?? {},
		autoAuth: layer.autoAuth,
		once: mode.once,
		keepsRunning,
		dry: mode.dry,
		compat: mode.compat,
	};
}

function parseAnnounce(text = "state"): RuntimeConfig["announce"] {
	if (text === "off" || text === "state" || text === "changes") return text;
	throw new DiscoError("CONFIG_VALUE_INVALID", `announce: invalid value "${text}"; expected off, state or changes`);
}

/** Parses `etcd=ADDRESS`. Returns undefined if no source is set, in which case the data comes from the agent. */
function parseEtcdSource(source: string | undefined): string | undefined {
	if (source === undefined) return undefined;
	const address = /^etcd=(?<address>.+)$/s.exec(source)?.groups?.["address"];
	if (address === undefined) {
		throw new DiscoError("CONFIG_VALUE_INVALID", `source: unknown source "${source}"; expected etcd=HOST:PORT`);
	}
	return address;
}

function consulConfig(layer: ConsulLayer, mode: RunMode): ConsulConfig {
	if (layer.namespace !== undefined && layer.namespace !== "") {
		throw new DiscoError(
			"CONFIG_UNSUPPORTED",
			`consul.namespace "${layer.namespace}" is not supported: Consul's community edition has no namespaces; remove this setting and unset CONSUL_NAMESPACE`,
		);
	}

	const retry = retryConfig(layer.retry, mode);
	const { username, password } = (layer.auth?.enabled === false ? undefined : layer.auth) ?? {};
	const auth = username === undefined || password === undefined ? username : `${username}:${password}`;

	return {
		address: layer.address ?? "127.0.0.1:8500",
		...(layer.address === undefined ? {} : { isAddressExplicit: true }),
		...optional("token", layer.token),
		...optional("tokenFile", layer.tokenFile),
		...optional("auth", auth),
		retry,
		tls: tlsConfig(layer.ssl),
	};
}

/**
 * Returns the retry settings. consul-template gives up after 12 retries (about five minutes). Our daemon retries
 * indefinitely unless a number is configured, because it must survive an outage of the agent.
 */
function retryConfig(layer: RetryLayer | undefined, mode: RunMode): RetryConfig | undefined {
	if (layer?.enabled === false) return undefined;
	const retriesForever = !mode.compat && !mode.once && !mode.parseOnly;
	return {
		attempts: layer?.attempts ?? (retriesForever ? 0 : 12),
		backoffMs: layer?.backoffMs ?? 250,
		maxBackoffMs: layer?.maxBackoffMs ?? 60_000,
	};
}

function nomadRetryLayer({ nomad }: ConfigLayer): RetryLayer {
	const { backoff, max_backoff, ...otherSettings } = nomad?.retry ?? {};
	return { ...otherSettings, ...optional("backoffMs", backoff), ...optional("maxBackoffMs", max_backoff) };
}

function tlsConfig(layer: SslLayer = {}): TlsConfig {
	const { enabled, verify, ...otherSettings } = layer;
	return {
		// Unless `enabled` is set, any other TLS setting turns TLS on.
		enabled: enabled ?? (verify === true || Object.values(otherSettings).some((value) => value !== "")),
		verify: verify ?? true,
		...optional("cert", otherSettings.cert),
		...optional("key", otherSettings.key),
		...optional("caCert", otherSettings.caCert),
		...optional("caCertBytes", otherSettings.caCertBytes || undefined),
		...optional("caPath", otherSettings.caPath),
		...optional("serverName", otherSettings.serverName),
	};
}

function environmentConfig(layer: EnvironmentLayer = {}): EnvironmentFilter {
	return {
		pristine: layer.pristine ?? false,
		custom: layer.custom ?? [],
		allow: layer.allowlist ?? [],
		deny: layer.denylist ?? [],
	};
}

/** Returns undefined for a blank command, because `command = ""` means no command. */
function nonEmptyCommand(command: Command | undefined): Command | undefined {
	if (command === undefined) return undefined;
	const words = "argv" in command ? command.argv : [command.text];
	return words.some((word) => word.trim() !== "") ? command : undefined;
}

function execConfig(layer: ExecLayer | undefined, { once, compat }: RunMode): ExecConfig | undefined {
	const command = nonEmptyCommand(layer?.command);
	if (layer === undefined || command === undefined || layer.enabled === false) return undefined;

	const reloadSignal = parseSignal(layer.reloadSignal ?? "", "exec.reload_signal");
	const mayGuessMode = !once && !compat && reloadSignal === undefined;
	const mode = resolveExecMode(layer.mode, command, mayGuessMode);
	if (mode === "command" && reloadSignal !== undefined) {
		throw new DiscoError(
			"CONFIG_UNSUPPORTED",
			'exec.reload_signal needs a supervised program, but exec.mode is "command"; remove one of these two settings',
		);
	}

	// These commands may start a daemon on purpose. The scope `descendants` leaves daemons running when the command is
	// stopped, whereas `tree` stops them too.
	const sparesDaemons = once || mode === "reload-word";
	const defaultScope = sparesDaemons ? "descendants" : "tree";
	return {
		command,
		mode,
		timeoutMs: layer.timeoutMs ?? 30_000,
		environment: environmentConfig(layer.environment),
		killSignal: parseSignal(layer.killSignal ?? "SIGINT", "exec.kill_signal"),
		scope: compat ? "group" : defaultScope,
		killTimeoutMs: layer.killTimeoutMs ?? 30_000,
		// An explicitly empty signal means that the program notices changes by itself.
		reloadSignal: layer.reloadSignal === undefined ? undefined : (reloadSignal ?? "none"),
		splayMs: layer.splayMs ?? 0,
	};
}

function logFileConfig(layer: LogFileLayer | undefined): LogFileConfig | undefined {
	if (layer?.path === undefined || layer.path === "") return undefined;
	return {
		path: expandHome(layer.path),
		rotateBytes: layer.rotateBytes ?? 0,
		rotateMs: layer.rotateMs ?? 24 * 3600_000,
		maxFiles: layer.maxFiles ?? 0,
	};
}

function templateConfig(layer: TemplateLayer, topLevel: ConfigLayer, mode: RunMode): TemplateConfig {
	const command = nonEmptyCommand(layer.exec?.enabled === false ? undefined : (layer.exec?.command ?? layer.command));
	const wait = mode.once ? undefined : resolveWaitConfig(layer.wait);

	// `-template-error-fatal` overrides the setting of every template. In compatibility mode, errors are fatal by
	// default, as in consul-template (test/conformance/template/RUNNER.md).
	const errorFatal = topLevel.templateErrorFatal ?? layer.errorFatal ?? (mode.compat ? true : undefined);

	if (layer.prune === true && layer.forEach === undefined) {
		throw new DiscoError(
			"CONFIG_UNSUPPORTED",
			"template.prune needs for_each, because it removes the files of elements that no longer exist",
		);
	}

	const expand = (path: string) => (mode.compat ? path : expandHome(path));
	return {
		...optional("source", layer.source && expand(layer.source)),
		// An empty `contents` next to a `source` counts as not set.
		...optional("contents", layer.source && layer.contents === "" ? undefined : layer.contents),
		destination: expand(layer.destination ?? ""),
		engine: resolveEngine(layer),
		...optional("command", command),
		commandTimeoutMs: layer.exec?.timeoutMs ?? layer.commandTimeoutMs ?? 30_000,
		commandEnvironment: environmentConfig(layer.exec?.environment),
		...(layer.mode === undefined || layer.mode === 0 ? {} : { mode: layer.mode }),
		...optional("user", layer.user ?? layer.uid?.toString()),
		...optional("group", layer.group ?? layer.gid?.toString()),
		...(mode.compat ? { compat: true } : {}),
		backup: layer.backup ?? false,
		createDirs: layer.createDirs ?? true,
		errorOnMissingKey: layer.errorOnMissingKey ?? false,
		...optional("errorFatal", errorFatal),
		leftDelimiter: layer.leftDelimiter ?? topLevel.delimiters?.left ?? "{{",
		rightDelimiter: layer.rightDelimiter ?? topLevel.delimiters?.right ?? "}}",
		...optional("wait", wait),
		...optional("sandboxPath", layer.sandboxPath),
		functionDenylist: layer.functionDenylist ?? [],
		partials: [...(topLevel.partials ?? []), ...(layer.partials ?? [])],
		limits: limitsConfig(layer),
		...optional("verify", nonEmptyCommand(layer.verify)),
		verifyTimeoutMs: layer.verifyTimeoutMs ?? 30_000,
		onFail: resolveOnFail(layer, "template"),
		commandAtStart: layer.commandAtStart ?? true,
		...optional("maxAgeMs", layer.maxAgeMs),
		onStale: resolveOnStale(layer, layer.forEach === undefined ? undefined : "template with for_each"),
		...optional("forEach", layer.forEach),
		prune: layer.prune ?? false,
	};
}

function limitsConfig(layer: TemplateLayer): LimitsConfig {
	const { check } = layer;
	if (check !== undefined && !usesSourcePlaceholder(check)) {
		const commandText = "argv" in check ? check.argv.join(" ") : check.text;
		throw new DiscoError(
			"CHECK_WITHOUT_SOURCE",
			`template.check: "${commandText}" does not use the new file; put {{.Src}} where the file's path should go`,
		);
	}

	return {
		...optional("check", check),
		checkTimeoutMs: layer.checkTimeoutMs ?? 30_000,
		minBytes: layer.minBytes ?? 0,
		minMatches: (layer.minMatches ?? []).map(({ pattern, count }) => {
			if (pattern === undefined) {
				throw new DiscoError(
					"CONFIG_VALUE_INVALID",
					'template.min_matches needs a pattern, as in { pattern = "^server" }',
				);
			}
			return { pattern, count: count ?? 1 };
		}),
	};
}

/**
 * Returns what to do after a failure. By default, a file that fails `verify` is rolled back. Without `verify` the file
 * is kept, because a failing command alone does not prove that the file is wrong (test/conformance/template/RUNNER.md
 * "Commands").
 */
function resolveOnFail(layer: Pick<TemplateLayer, "onFail" | "verify">, path: string): OnFail {
	const action = layer.onFail ?? (layer.verify === undefined ? "keep" : "rollback");
	if (action === "keep" || action === "rollback") return action;
	throw new DiscoError("CONFIG_VALUE_INVALID", `${path}.on_fail: unknown value "${action}"; use "keep" or "rollback"`);
}

/**
 * Returns what to do with data that is too old. `multiFileKind` is set for a group or a template that writes several
 * files. These cannot use `empty`, because the number of files also depends on the data.
 */
function resolveOnStale(
	layer: Pick<TemplateLayer, "onStale" | "maxAgeMs">,
	multiFileKind: string | undefined,
): OnStale {
	const action = layer.onStale ?? "keep";
	if (action !== "keep" && action !== "empty" && action !== "fail") {
		throw new DiscoError("CONFIG_VALUE_INVALID", `on_stale: unknown value "${action}"; use "keep", "empty" or "fail"`);
	}
	if (layer.onStale !== undefined && layer.maxAgeMs === undefined) {
		throw new DiscoError("CONFIG_VALUE_INVALID", 'on_stale needs max_age, as in max_age = "5m"');
	}
	if (action === "empty" && multiFileKind !== undefined) {
		throw new DiscoError("CONFIG_UNSUPPORTED", `on_stale = "empty" is not supported for a ${multiFileKind}`);
	}
	return action;
}

function groupConfig(layer: GroupLayer, topLevel: ConfigLayer, mode: RunMode): GroupConfig {
	const name = layer.name ?? "";
	const templates = (layer.templates ?? []).map((template) => {
		for (const key of [
			"command",
			"commandAtStart",
			"exec",
			"verify",
			"onFail",
			"maxAgeMs",
			"onStale",
			"wait",
			"errorFatal",
		] as const) {
			if (template[key] !== undefined) {
				const configKey = key.replace(/Ms$/, "").replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
				throw new DiscoError(
					"CONFIG_UNSUPPORTED",
					`group "${name}": set ${configKey} for the group, not for a template in it`,
				);
			}
		}
		return templateConfig(template, topLevel, mode);
	});
	if (templates.length === 0) throw new DiscoError("CONFIG_VALUE_INVALID", `group "${name}" has no template`);

	// A group's actions have the same keys and defaults as those of a template, so the group is read as if it were one.
	const { command, commandTimeoutMs, commandEnvironment, verify, verifyTimeoutMs, onFail, errorFatal, maxAgeMs, wait } =
		templateConfig(omitUndefined({ ...layer, templates: undefined, name: undefined }), topLevel, mode);

	return {
		name,
		templates,
		actions: {
			...optional("command", command),
			commandTimeoutMs,
			commandEnvironment,
			commandAtStart: layer.commandAtStart ?? true,
			...optional("verify", verify),
			verifyTimeoutMs,
			onFail,
			...optional("errorFatal", errorFatal),
			...optional("maxAgeMs", maxAgeMs),
			onStale: resolveOnStale(layer, "group"),
		},
		...optional("wait", wait),
	};
}

/**
 * Returns the template language: `engine` if it is set, or else the one that the source's file extension implies
 * (test/conformance/template/HANDLEBARS.md).
 */
function resolveEngine(layer: TemplateLayer): TemplateConfig["engine"] {
	if (layer.engine === undefined) return /\.(?:hbs|handlebars)$/.test(layer.source ?? "") ? "handlebars" : "go";
	if (layer.engine === "go" || layer.engine === "handlebars") return layer.engine;
	throw new DiscoError("ENGINE_UNKNOWN", `template.engine: unknown engine "${layer.engine}"; use "go" or "handlebars"`);
}

/** Returns `{ [name]: value }`, or `{}` for undefined, because optional fields must be absent instead of undefined. */
function optional<Name extends string, T>(name: Name, value: T | undefined): { readonly [Key in Name]?: T } {
	return value === undefined ? {} : ({ [name]: value } as { readonly [Key in Name]?: T });
}
