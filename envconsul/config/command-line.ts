import { parseBasicAuth } from "../../client/index.ts";
import { omitUndefined } from "../../lib/collections/omit-undefined.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type FlagGroups, groupedFlagsHelp } from "../../lib/options/flag-groups.ts";
import { type FlagSpecs, type ParsedFlags, parseFlags } from "../../lib/options/flags.ts";
import { ignoredOptionWarnings } from "../../lib/options/ignored-options.ts";
import { withQuotingAdvice } from "../../lib/options/quoting-advice.ts";
import { toolFlags } from "../../lib/options/tool-flags.ts";
import { isNoSignal } from "../../lib/process/signal-name.ts";
import { vaultFlags, vaultFlagsToLayer } from "../../lib/secrets/flags.ts";
import { type Layer, parseWait } from "./config-schema.ts";
import { parseSignal } from "./signal-name.ts";

/** The command-line options of disco-env. Hidden ones are accepted for compatibility with envconsul. */
export const specs = {
	...toolFlags("env"),
	prefix: {
		kind: "list",
		placeholder: "path",
		usage: "Read every key under a KV path: PATH or PATH@DATACENTER. Can be repeated; later paths take precedence",
	},
	"optional-prefix": {
		kind: "list",
		placeholder: "path",
		usage: "Like -prefix, but the path may be empty, and counts as empty while it cannot be read",
	},
	secret: {
		kind: "list",
		placeholder: "path",
		usage: "Read a secret from Vault. Can be repeated; later secrets take precedence, and secrets override keys",
	},
	map: {
		kind: "list",
		placeholder: "name=key",
		usage: "Set one variable from one key: NAME=KEY or NAME=KEY@DATACENTER. Overrides -prefix",
	},
	service: {
		kind: "list",
		placeholder: "name",
		usage:
			"Set the variables that Kubernetes sets for a service (NAME_SERVICE_HOST, ...): [TAGS.]NAME[@DATACENTER][ where FILTER]",
	},
	default: {
		kind: "list",
		placeholder: "name=value",
		usage: "Default for a variable that nothing else sets. Also lets the command start without the agent",
	},
	cache: {
		kind: "string",
		placeholder: "file",
		usage: "Keep the last variables in this file, and start with them if the agent is unavailable",
	},
	"cache-secrets": { kind: "bool", usage: "Keep the variables from Vault in the -cache file, too" },
	file: {
		kind: "string",
		placeholder: "file",
		usage: "Write the variables to this file before each start and after each change. Makes the command optional",
	},
	format: {
		kind: "string",
		placeholder: "format",
		usage: "Format of -file: dotenv (default), shell, json, docker or systemd. Without -file: print the variables",
	},
	replace: {
		kind: "bool",
		usage: "Read the variables once, and then become the command, so that no second process remains",
	},
	"on-change": {
		kind: "string",
		placeholder: "action",
		usage: "What to do after a change: restart (default), signal=NAME, exec=COMMAND or none",
	},
	"restart-lock": {
		kind: "string",
		placeholder: "key",
		usage: "Coordinate a rolling restart with all programs that share this lock (a KV path)",
	},
	"restart-limit": {
		kind: "int",
		usage: "Number of programs sharing the lock that may restart at the same time (default: 1)",
	},
	ready: {
		kind: "string",
		placeholder: "url",
		usage: "Address that must respond before the next program restarts: http://:8080/health or tcp://:5432",
	},
	"ready-timeout": {
		kind: "duration",
		usage: "How long to wait for the restarted command to become ready (default: 1m)",
	},
	"abort-after": { kind: "int", usage: "Abort the rolling restart after this many failed restarts (default: 1)" },
	separator: {
		kind: "string",
		placeholder: "text",
		usage: "Replace slashes in variable names with this string, such as __ (default: keep slashes)",
	},
	"keep-existing": { kind: "bool", usage: "Do not override variables that are already set in the environment" },
	"no-prefix": {
		kind: "bool",
		usage: "Leave the path out of the variable names (default: true for -prefix, false for -secret)",
	},
	"service-query": {
		kind: "list",
		placeholder: "query",
		usage: "Set variables for every instance of a service: [TAG.]NAME[@DATACENTER]",
	},
	"service-format-id": {
		kind: "string",
		placeholder: "format",
		usage: "Variable name for the service ID of the preceding -service-query; can use {{service}} and {{key}}",
	},
	"service-format-name": {
		kind: "string",
		placeholder: "format",
		usage: "Variable name for the service name of the preceding -service-query",
	},
	"service-format-address": {
		kind: "string",
		placeholder: "format",
		usage: "Variable name for the address of the preceding -service-query",
	},
	"service-format-tag": {
		kind: "string",
		placeholder: "format",
		usage: "Variable name for the tags of the preceding -service-query",
	},
	"service-format-port": {
		kind: "string",
		placeholder: "format",
		usage: "Variable name for the port of the preceding -service-query",
	},
	sanitize: { kind: "bool", usage: "In variable names, replace every character other than a letter or digit with _" },
	upcase: { kind: "bool", usage: "Convert variable names to upper case" },
	pristine: {
		kind: "bool",
		usage: "Give the command only the variables from the sources, without disco-env's own environment",
	},
	"consul-transport-idle-conn-timeout": { kind: "duration", usage: "", hidden: true },
	"consul-transport-max-idle-conns": { kind: "int", usage: "", hidden: true },
	...vaultFlags,
} as const satisfies FlagSpecs;

const helpGroups: FlagGroups<typeof specs> = {
	"Common options": [
		"prefix",
		"secret",
		"service",
		"upcase",
		"sanitize",
		"once",
		"file",
		"format",
		"on-change",
		"config",
		"consul-addr",
		"consul-token-file",
	],
	"Source options": ["optional-prefix", "map", "default", "cache*", "service-*"],
	"Variable options": ["separator", "no-prefix", "keep-existing", "pristine"],
	"Command options": ["exec*", "replace", "wait", "command-retry", "kill-signal", "reload-signal"],
	"Rolling restart options": ["restart-*", "ready*", "abort-after"],
	"Connection options": [
		"consul-token",
		"consul-auth",
		"consul-retry*",
		"consul-ssl",
		"consul-ssl-verify",
		"consul-ssl-ca-*",
		"consul-*",
		"max-stale",
	],
	"Vault options": ["vault-*"],
	"Logging and monitoring options": ["http", "log-*", "syslog*"],
};

/** The parsed command line. */
export interface CommandLine {
	/** What disco-env does: run normally, print the help, or print the version. */
	readonly action: "run" | "help" | "version";
	readonly once: boolean;
	/** Whether disco-env becomes the command. This implies `once`. */
	readonly replaces: boolean;
	readonly compat: boolean;
	readonly configPaths: readonly string[];
	/** Settings from the command line, which override those in the configuration files. */
	readonly layer: Layer;
	/** Messages about arguments that have no effect. */
	readonly warnings: readonly string[];
}

/**
 * Parses the program's arguments. `compatByDefault` comes from `DISCO_COMPAT`. The arguments after the options are the
 * command. They are passed on unchanged, except with `-compat`, where they are joined with spaces and passed to a
 * shell.
 *
 * Errors: those of `parseFlags`, `FLAG_VALUE_INVALID`.
 */
export function parseCommandLine(args: readonly string[], compatByDefault: boolean): CommandLine {
	const flags = parseOptions(args);
	const { values } = flags;
	const compat = values.compat ?? compatByDefault;
	const actionWithoutHelp = values.v === true ? "version" : "run";

	return {
		action: flags.help ? "help" : actionWithoutHelp,
		once: values.once === true || values.replace === true,
		replaces: values.replace ?? false,
		compat,
		configPaths: values.config ?? [],
		layer: flagsToLayer(flags, compat),
		warnings: [...ignoredOptionWarnings(flags.inOrder, specs), ...unusedArgumentWarnings(flags)],
	};
}

/** Returns whether the arguments are valid and contain `-replace`. */
export function asksToReplace(args: readonly string[]): boolean {
	try {
		return parseFlags(args, specs).values.replace === true;
	} catch {
		// The program parses the arguments again, and reports the error.
		return false;
	}
}

function* unusedArgumentWarnings({ values, rest }: ParsedFlags<typeof specs>): Iterable<string> {
	if (values.exec !== undefined && rest.length > 0) {
		yield "the arguments after the options are ignored because -exec is set; quote the whole command, or omit -exec";
	}

	const hasPaths = values.prefix || values["optional-prefix"] || values.secret;
	if (values["no-prefix"] !== undefined && !hasPaths) {
		yield "-no-prefix has no effect without -prefix or -secret; in a configuration file, set no_prefix in the block";
	}
}

function parseOptions(args: readonly string[]): ParsedFlags<typeof specs> {
	try {
		return parseFlags(args, specs);
	} catch (error) {
		throw withQuotingAdvice(error, args, specs);
	}
}

/** Converts the options to the form of a configuration file, so that both can be merged. */
function flagsToLayer(flags: ParsedFlags<typeof specs>, compat: boolean): Layer {
	const { values } = flags;
	const words = commandWords(flags, compat);
	const basicAuth = parseBasicAuth(values["consul-auth"]);
	const noPrefix = values["no-prefix"];
	const syslog = omitUndefined<NonNullable<Layer["syslog"]>>({
		enabled: values.syslog,
		facility: values["syslog-facility"],
		name: values["syslog-name"],
	});

	return omitUndefined<Layer>({
		secret: values.secret?.map((path) => ({
			path: path.replace(/^\//, ""),
			...(noPrefix === undefined ? {} : { no_prefix: noPrefix }),
		})),
		vault: vaultFlagsToLayer(values),
		cache_secrets: values["cache-secrets"],
		syslog: Object.keys(syslog).length === 0 ? undefined : syslog,
		prefix: collectPrefixes(flags),
		service: collectServiceQueries(flags),
		service_links: values.service,
		map: values.map,
		default: values.default,
		cache: values.cache,
		file: values.file,
		format: values.format,
		on_change: values["on-change"],
		command_retry: values["command-retry"],
		restart: collectRestartOptions(values),
		separator: values.separator,
		keep_existing: values["keep-existing"],
		sanitize: values.sanitize,
		upcase: values.upcase,
		pristine: values.pristine,
		kill_signal: validateSignal(values["kill-signal"], "kill-signal"),
		reload_signal: validateSignal(values["reload-signal"], "reload-signal"),
		wait: values.wait === undefined ? undefined : parseWait(values.wait, "option -wait"),
		max_stale: values["max-stale"],
		log_level: values["log-level"],
		log_format: values["log-format"],
		pid_file: values["pid-file"],
		http: values.http,
		exec: omitUndefined<NonNullable<Layer["exec"]>>({
			command: words,
			enabled: words === undefined ? undefined : true,
			kill_signal: validateSignal(values["exec-kill-signal"], "exec-kill-signal"),
			kill_timeout: values["exec-kill-timeout"],
			splay: values["exec-splay"],
		}),
		consul: omitUndefined<NonNullable<Layer["consul"]>>({
			address: values["consul-addr"],
			token: values["consul-token"],
			token_file: values["consul-token-file"],
			auth: basicAuth === undefined ? undefined : { enabled: true, ...basicAuth },
			retry: omitUndefined({
				enabled: values["consul-retry"],
				attempts: values["consul-retry-attempts"],
				backoff: values["consul-retry-backoff"],
				max_backoff: values["consul-retry-max-backoff"],
			}),
			ssl: omitUndefined({
				enabled: values["consul-ssl"],
				verify: values["consul-ssl-verify"],
				ca_cert: values["consul-ssl-ca-cert"],
				ca_path: values["consul-ssl-ca-path"],
				cert: values["consul-ssl-cert"],
				key: values["consul-ssl-key"],
				server_name: values["consul-ssl-server-name"],
			}),
			transport: omitUndefined({
				dial_timeout: values["consul-transport-dial-timeout"],
				disable_keep_alives: values["consul-transport-disable-keep-alives"],
				idle_conn_timeout: values["consul-transport-idle-conn-timeout"],
			}),
		}),
	});
}

/**
 * Returns the command. `-exec` takes precedence over the arguments after the options. In compat mode, those arguments
 * are joined with spaces for the shell, as in envconsul.
 */
function commandWords(flags: ParsedFlags<typeof specs>, compat: boolean): readonly string[] | undefined {
	if (flags.values.exec !== undefined) return [flags.values.exec];
	if (flags.rest.length === 0) return undefined;
	return compat ? [flags.rest.join(" ")] : flags.rest;
}

type ServiceLayer = NonNullable<Layer["service"]>[number];
type ServiceFormats = Omit<ServiceLayer, "query">;

/** Returns the `-prefix` and `-optional-prefix` options in command-line order, because later ones take precedence. */
function collectPrefixes({ values, inOrder }: ParsedFlags<typeof specs>): Layer["prefix"] | undefined {
	const noPrefix = values["no-prefix"];
	const prefixes = inOrder
		.filter(({ name }) => name === "prefix" || name === "optional-prefix")
		.map(({ name, text }) => ({
			path: text,
			...(noPrefix === undefined ? {} : { no_prefix: noPrefix }),
			...(name === "prefix" ? {} : { optional: true }),
		}));
	return prefixes.length === 0 ? undefined : prefixes;
}

function collectRestartOptions(values: ParsedFlags<typeof specs>["values"]): Layer["restart"] | undefined {
	const restart = omitUndefined<NonNullable<Layer["restart"]>>({
		lock: values["restart-lock"],
		limit: values["restart-limit"],
		ready: values.ready,
		ready_timeout: values["ready-timeout"],
		abort_after: values["abort-after"],
	});
	return Object.keys(restart).length === 0 ? undefined : restart;
}

/** Returns the service queries. Each `-service-format-*` option applies to the `-service-query` before it. */
function collectServiceQueries(flags: ParsedFlags<typeof specs>): readonly ServiceLayer[] | undefined {
	const services: ServiceLayer[] = [];
	for (const { name, text } of flags.inOrder) {
		if (name === "service-query") services.push({ query: text });

		const field = /^service-format-(\w+)$/.exec(name)?.[1];
		if (field === undefined) continue;

		const last = services.pop();
		if (last === undefined) {
			throw new DiscoError(
				"FLAG_VALUE_INVALID",
				`option -${name} must come after the -service-query that it applies to`,
			);
		}
		services.push({ ...last, [`format_${field}`]: text } as ServiceLayer & ServiceFormats);
	}

	return services.length === 0 ? undefined : services;
}

/** Returns the normalized signal name. A missing value, or one that means "no signal", is returned unchanged. */
function validateSignal(text: string | undefined, flag: string): string | undefined {
	return text === undefined || isNoSignal(text) ? text : parseSignal(text, `option -${flag}`, "FLAG_VALUE_INVALID");
}

/** Returns the help text. */
export function usage(): string {
	return [
		"Usage: disco-env [options] command [argument...]",
		"",
		"Runs a command with KV keys, secrets and service addresses as environment variables, and restarts",
		"it when one of them changes. Signals and the exit code are passed on.",
		"",
		"  disco-env -prefix service/api/prod flask run --host=0.0.0.0",
		"  disco-env -prefix app -file /run/app.env -on-change signal=HUP nginx",
		"  disco-env -prefix app -format docker > app.env",
		"",
		groupedFlagsHelp(specs, helpGroups),
		"",
		"Exit code: the command's, or 11 for a general error, 12 after the kill signal, 13 for an invalid",
		"option, 14 if a source cannot be read or the command cannot be started, 15 for an invalid",
		"configuration.",
		"",
	].join("\n");
}
