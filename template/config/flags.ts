import { omitUndefined } from "../../lib/collections/omit-undefined.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type FlagGroups, groupedFlagsHelp } from "../../lib/options/flag-groups.ts";
import { type FlagSpecs, parseFlags } from "../../lib/options/flags.ts";
import { ignoredOptionWarnings } from "../../lib/options/ignored-options.ts";
import { withQuotingAdvice } from "../../lib/options/quoting-advice.ts";
import { toolFlags } from "../../lib/options/tool-flags.ts";
import { vaultFlags, vaultFlagsToLayer } from "../../lib/secrets/flags.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { parseAuth } from "./file-schema.ts";
import type { ConfigLayer, ConsulLayer, EnvironmentLayer, ExecLayer, SslLayer, TemplateLayer } from "./layer.ts";
import { destinationWarnings, parseTemplateFlag } from "./template-flag.ts";
import { parseSignal, parseWait } from "./values.ts";

const bool = (usage: string) => ({ kind: "bool", usage }) as const;
const string = (usage: string, placeholder = "text") => ({ kind: "string", usage, placeholder }) as const;
const int = (usage: string) => ({ kind: "int", usage, placeholder: "number" }) as const;
const duration = (usage: string) => ({ kind: "duration", usage, placeholder: "duration" }) as const;
const list = (usage: string, placeholder: string) => ({ kind: "list", usage, placeholder }) as const;

/** The options of disco-template (test/conformance/template/RUNNER.md "Flags"). */
export const optionSpecs = {
	...toolFlags("template"),
	template: list("Template, its destination and a command to run after changes; can be repeated", "SRC:DST:CMD"),
	check: list(
		"Command that must succeed before the file of the preceding -template is replaced; {{.Src}} is the new file",
		"CMD",
	),
	verify: list("Command that must succeed after the file was replaced; otherwise the old file is restored", "CMD"),
	timeout: duration("With -once: exit with status 3 if data is still missing after this time"),
	dry: bool("Print files to standard output instead of writing them; run no commands"),
	diff: bool("With -dry: print the changes as a diff, and exit with status 2 if there are any"),
	"show-secrets": bool("With -diff, plan or record: print secrets instead of hiding them"),
	"no-commands": bool("Write files, but run neither commands nor -verify"),
	"parse-only": bool("Execute the templates once without waiting for data, then exit"),
	"watch-templates": bool("Reload a template when its source changes"),
	announce: string(
		"What to show in disco's web UI: off, state (default), or changes (also the changed lines of files)",
		"WHAT",
	),
	"exec-mode": string(
		"Supervise -exec as a program, or run it as a command after each change (default: auto)",
		"auto|supervise|command",
	),
	"exec-reload-signal": string("Signal to send after changes (default: restart the program)", "signal"),
	"exec-env-pristine": bool("Start the program without the environment of disco-template"),
	"exec-env-custom": list("Environment variable for the program; can be repeated", "NAME=VALUE"),
	"exec-env-allowlist": list(
		"Pass only environment variables with matching names to the program; can be repeated",
		"glob",
	),
	"exec-env-denylist": list(
		"Do not pass environment variables with matching names to the program; can be repeated",
		"glob",
	),
	source: string("Read keys from etcd instead of an agent; the -consul-ssl options configure TLS", "etcd=HOST:PORT"),
	retry: { ...duration("Old name of -consul-retry-backoff"), hidden: true },
	...vaultFlags,
	dedup: bool("Accepted for compatibility; every process reads its own data"),
	"default-left-delimiter": string("Left delimiter of Go templates (default: {{)", "text"),
	"default-right-delimiter": string("Right delimiter of Go templates (default: }})", "text"),
	"template-error-fatal": bool("Exit when a template or a command fails"),
	"log-file": string("File to log to as well; its name gets a timestamp", "path"),
	"log-rotate-bytes": int("Start a new log file at this size (default: 0, no limit)"),
	"log-rotate-duration": duration("Start a new log file after this time (default: 24h)"),
	"log-rotate-max-files": int("Number of old log files to keep (default: 0, all)"),
	version: { ...bool("Print the version"), hidden: true },
} as const satisfies FlagSpecs;

const helpGroups: FlagGroups<typeof optionSpecs> = {
	"Common options": [
		"template",
		"check",
		"config",
		"once",
		"dry",
		"exec",
		"wait",
		"consul-addr",
		"consul-token-file",
		"log-level",
	],
	"Template options": [
		"verify",
		"watch-templates",
		"timeout",
		"command-retry",
		"template-error-fatal",
		"default-*",
		"dedup",
	],
	"Preview options": ["diff", "show-secrets", "no-commands", "parse-only"],
	"Supervisor options": ["exec-mode", "exec-kill-*", "exec-reload-signal", "exec-*"],
	"Connection options": ["consul-*", "max-stale", "source"],
	"Vault options": ["vault-*"],
	"Logging and monitoring options": ["http", "announce", "log-*", "syslog*"],
};

/** Commands that can be the first word of the command line. */
export const commandNames = ["balancer", "plan", "record", "status", "test"] as const;

/** The parsed command line. */
export interface CommandLine {
	/** The settings that a configuration file could also contain. They are merged over those from the files. */
	readonly layer: ConfigLayer;
	readonly warnings?: readonly string[];
	readonly configPaths: readonly string[];
	readonly once: boolean;
	readonly dry: boolean;
	readonly diff: boolean;
	readonly showSecrets?: boolean;
	readonly noCommands: boolean;
	readonly timeoutMs?: number;
	readonly parseOnly: boolean;
	readonly compat: boolean;
	readonly version: boolean;
	readonly help: boolean;
}

/**
 * Parses the command line. Errors (all with exit code 13): those of `lib/flags`, `ARGUMENT_UNEXPECTED`,
 * `SIGNAL_UNKNOWN`, `WAIT_INVALID`, `TEMPLATE_FLAG_EMPTY`.
 */
export function parseCommandLine(args: readonly string[]): CommandLine {
	const { values, inOrder, help } = parseOptions(args);
	const layer = buildConfigLayer(values, inOrder);

	// Even without a `-template`, this call rejects a misplaced `-check` or `-verify`.
	if (values.template === undefined) parseTemplateLayers(inOrder);
	rejectInvalidCombinations(values);

	return {
		layer,
		warnings: [
			...ignoredOptionWarnings(inOrder, optionSpecs),
			...overriddenCheckWarnings(inOrder),
			...inOrder.flatMap(({ name, text }) => (name === "template" ? destinationWarnings(text) : [])),
		],
		configPaths: values.config ?? [],
		// `-diff` renders once, and its exit status reports whether there are changes.
		once: values.once ?? values.diff ?? false,
		dry: values.dry ?? false,
		diff: values.diff ?? false,
		...(values["show-secrets"] === true ? { showSecrets: true } : {}),
		noCommands: values["no-commands"] ?? false,
		...(values.timeout === undefined ? {} : { timeoutMs: values.timeout }),
		parseOnly: values["parse-only"] ?? false,
		compat: values.compat ?? false,
		version: (values.v ?? false) || (values.version ?? false),
		help,
	};
}

type ParsedOptions = ReturnType<typeof parseOptions>;
type OptionValues = ParsedOptions["values"];

/** Returns the options as a layer: a partial configuration that contains only the settings that were specified. */
function buildConfigLayer(values: OptionValues, inOrder: ParsedOptions["inOrder"]): ConfigLayer {
	const consul = buildConsulLayer(values);
	const exec = buildExecLayer(values);

	return omitUndefined({
		consul: nonEmpty(consul),
		vault: vaultFlagsToLayer(values),
		exec: nonEmpty(exec),
		templates: values.template === undefined ? undefined : parseTemplateLayers(inOrder),
		source: values.source,
		http: values.http,
		announce: values.announce,
		watchTemplates: values["watch-templates"],
		wait: values.wait === undefined ? undefined : parseWait(values.wait, "option -wait"),
		dedup: values.dedup === undefined ? undefined : { enabled: values.dedup },
		syslog: optionalLayer({
			enabled: values.syslog,
			facility: values["syslog-facility"],
			name: values["syslog-name"],
		}),
		logFile: optionalLayer({
			path: values["log-file"],
			rotateBytes: values["log-rotate-bytes"],
			rotateMs: values["log-rotate-duration"],
			maxFiles: values["log-rotate-max-files"],
		}),
		delimiters: optionalLayer({
			left: values["default-left-delimiter"],
			right: values["default-right-delimiter"],
		}),
		killSignal: validatedSignal(values, "kill-signal"),
		reloadSignal: validatedSignal(values, "reload-signal"),
		logLevel: values["log-level"],
		logFormat: values["log-format"],
		maxStaleMs: values["max-stale"],
		pidFile: values["pid-file"],
		retriesCommands: values["command-retry"],
		templateErrorFatal: values["template-error-fatal"],
	});
}

function buildConsulLayer(values: OptionValues): ConsulLayer {
	const authText = values["consul-auth"];
	const auth = authText === undefined ? undefined : { enabled: true, ...parseAuth(authText) };

	return omitUndefined({
		address: values["consul-addr"],
		token: values["consul-token"],
		tokenFile: values["consul-token-file"],
		auth,
		retry: optionalLayer({
			enabled: values["consul-retry"],
			attempts: values["consul-retry-attempts"],
			backoffMs: values["consul-retry-backoff"] ?? values.retry,
			maxBackoffMs: values["consul-retry-max-backoff"],
		}),
		ssl: optionalLayer<SslLayer>({
			enabled: values["consul-ssl"],
			verify: values["consul-ssl-verify"],
			cert: values["consul-ssl-cert"],
			key: values["consul-ssl-key"],
			caCert: values["consul-ssl-ca-cert"],
			caPath: values["consul-ssl-ca-path"],
			serverName: values["consul-ssl-server-name"],
		}),
	});
}

function buildExecLayer(values: OptionValues): ExecLayer {
	return omitUndefined({
		command: values.exec === undefined ? undefined : { text: values.exec },
		environment: optionalLayer<EnvironmentLayer>({
			pristine: values["exec-env-pristine"],
			custom: values["exec-env-custom"],
			allowlist: values["exec-env-allowlist"],
			denylist: values["exec-env-denylist"],
		}),
		mode: values["exec-mode"],
		killSignal: validatedSignal(values, "exec-kill-signal"),
		killTimeoutMs: values["exec-kill-timeout"],
		reloadSignal: validatedSignal(values, "exec-reload-signal"),
		splayMs: values["exec-splay"],
	});
}

/** Returns the text of a signal option unchanged. Throws if it is not the name of a signal. */
function validatedSignal(
	values: OptionValues,
	name: "kill-signal" | "reload-signal" | "exec-kill-signal" | "exec-reload-signal",
): string | undefined {
	const text = values[name];
	if (text !== undefined) parseSignal(text, `option -${name}`);
	return text;
}

function rejectInvalidCombinations(values: OptionValues): void {
	if (values.diff === true && values.dry !== true) {
		throw new DiscoError("FLAG_COMBINATION", "option -diff needs -dry, because it only shows changes");
	}
	if (values["no-commands"] === true && values.exec !== undefined) {
		throw new DiscoError("FLAG_COMBINATION", "option -no-commands cannot be used with -exec");
	}
	if (values.timeout !== undefined && values.once !== true && values.dry !== true) {
		throw new DiscoError("FLAG_COMBINATION", "option -timeout needs -once");
	}
}

function parseOptions(args: readonly string[]) {
	try {
		const flags = parseFlags(args, optionSpecs);
		const [extra] = flags.rest;
		if (extra === undefined) return flags;

		// Only the first argument can be a misspelled command.
		const suggestion = extra === args[0] ? nearest(extra, commandNames) : undefined;
		const advice = suggestion === undefined ? "options are written as -name value" : `did you mean ${suggestion}?`;
		throw new DiscoError("ARGUMENT_UNEXPECTED", `extra argument "${extra}"; ${advice}`);
	} catch (error) {
		throw withQuotingAdvice(error, args, optionSpecs);
	}
}

/**
 * Returns one layer for each `-template`. A `-check` or `-verify` belongs to the `-template` before it. Error:
 * `FLAG_MISPLACED`.
 */
function parseTemplateLayers(
	flags: readonly { readonly name: string; readonly text: string }[],
): readonly TemplateLayer[] {
	const layers: TemplateLayer[] = [];
	for (const { name, text } of flags) {
		if (name === "template") layers.push(parseTemplateFlag(text));
		if (name !== "check" && name !== "verify") continue;

		const last = layers.pop();
		if (last === undefined) {
			throw new DiscoError("FLAG_MISPLACED", `option -${name} "${text}" must come after its -template`);
		}
		layers.push({ ...last, [name]: { text } });
	}
	return layers;
}

/** Yields a warning for each `-check` or `-verify` that overrides an earlier one for the same template. */
function* overriddenCheckWarnings(flags: readonly { readonly name: string }[]): Iterable<string> {
	const seen = new Set<string>();
	for (const { name } of flags) {
		if (seen.has(name)) yield `only the last -${name} of a template has an effect; join the commands with &&`;
		if (name === "template") seen.clear();
		if (name === "check" || name === "verify") seen.add(name);
	}
}

export function helpText(): string {
	return [
		"Usage: disco-template [options]",
		"",
		"  Render configuration files from services, keys and secrets, and run a command when a file",
		'  changes. Templates are Go templates, or Handlebars if their names end in ".hbs" or ".handlebars".',
		"",
		"  disco-template -template 'haproxy.ctmpl:haproxy.cfg:./reload'",
		"",
		"Commands:",
		"  balancer [options]       Run HAProxy and route the domains in services' labels, with HTTPS",
		"  plan [options]           Show what would change; exit with status 2 if anything would",
		"  status -http [HOST:]PORT Show what a running disco-template has rendered and is waiting for",
		"  test SPEC...             Test templates with recorded data, without an agent",
		"  record [options]         Print the data that templates use, as input for the test command",
		"",
		groupedFlagsHelp(optionSpecs, helpGroups),
		"",
	].join("\n");
}

/** Like `omitUndefined`, but returns undefined if no key is left. */
function optionalLayer<T extends object>(object: { readonly [Key in keyof T]?: T[Key] | undefined }): T | undefined {
	return nonEmpty(omitUndefined<T>(object));
}

function nonEmpty<T extends object>(object: T): T | undefined {
	return Object.keys(object).length === 0 ? undefined : object;
}
