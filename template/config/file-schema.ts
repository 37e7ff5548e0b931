import { withoutPause } from "../../lib/async/steps.ts";
import { DiscoError } from "../../lib/errors.ts";
import {
	type ConfigObject,
	decodeObject,
	type Field,
	field,
	ignoredTransportKeys,
	invalidValue,
	normalizeToolFile,
	readLenientConfig,
	tunesGoClient,
} from "../../lib/hcl/index.ts";
import type { Command } from "../../lib/process/command.ts";
import { autoAuthBlock, nomadBlock, vaultBlock } from "../../lib/secrets/blocks.ts";
import { haproxyBlocks } from "./haproxy.ts";
import type {
	ConfigLayer,
	ConsulLayer,
	DedupLayer,
	EnvironmentLayer,
	ExecLayer,
	GroupLayer,
	LogFileLayer,
	RetryLayer,
	SslLayer,
	TemplateLayer,
	WaitLayer,
} from "./layer.ts";
import { routesBlock } from "./routes-block.ts";
import { block, type Rows, to, toFields, toLayer } from "./rows.ts";
import { parseWait } from "./values.ts";

// The schema of the configuration file. Each table maps the keys of a block to the fields of a layer, which holds the
// settings from one source before the sources are merged. `to(name, type)` reads a value as `type`, and stores it in
// the field `name`.

const { bool, durationMs, int, text, textOr, texts } = field;

type AuthLayer = NonNullable<ConsulLayer["auth"]>;

const authBlock = block<AuthLayer>({
	enabled: to("enabled", bool),
	username: to("username", text),
	password: to("password", text),
});

/** Reads `USER[:PASSWORD]`, the short form of the `auth` block. */
export function parseAuth(value: string): AuthLayer {
	const colon = value.indexOf(":");
	return colon < 0 ? { username: value } : { username: value.slice(0, colon), password: value.slice(colon + 1) };
}

const ssl = block<SslLayer>({
	enabled: to("enabled", bool),
	verify: to("verify", bool),
	cert: to("cert", text),
	key: to("key", text),
	ca_cert: to("caCert", text),
	ca_cert_bytes: to("caCertBytes", text),
	ca_path: to("caPath", text),
	server_name: to("serverName", text),
});

const retry = block<RetryLayer>({
	enabled: to("enabled", bool),
	attempts: to("attempts", int),
	backoff: to("backoffMs", durationMs),
	max_backoff: to("maxBackoffMs", durationMs),
});

const consulBlock = block<ConsulLayer>({
	address: to("address", text),
	namespace: to("namespace", text),
	token: to("token", text),
	token_file: to("tokenFile", text),
	auth: to("auth", textOr(parseAuth, authBlock)),
	retry: to("retry", retry),
	ssl: to("ssl", ssl),
	transport: to("transport", field.any as Field<Readonly<Record<string, unknown>>>),
});

const waitBlock = block<WaitLayer>({
	enabled: to("enabled", bool),
	min: to("minMs", durationMs),
	max: to("maxMs", durationMs),
});

const wait = textOr(parseWait, waitBlock);

/** Reads a command. A list with one element is treated as a string, as in consul-template. */
const command: Field<Command> = {
	decode(entries, path) {
		const words = texts.decode(entries, path);
		return entries.at(-1)?.value.kind === "list" && words.length > 1 ? { argv: words } : { text: words[0] ?? "" };
	},
};

/** Reads permissions: a string of octal digits, or a number in the file's syntax (HCL reads `0644` as octal). */
const fileMode = field.custom((node, path): number => {
	let bits = Number.NaN;
	if (node.kind === "number") bits = node.value;
	else if (node.kind === "string" && /^[0-7]{1,5}$/.test(node.value)) bits = Number.parseInt(node.value, 8);

	if (!(bits >= 0 && bits <= 0o7777)) throw invalidValue(node, path, 'permissions in octal such as "0644"');
	return bits;
});

const environment = block<EnvironmentLayer>({
	pristine: to("pristine", bool),
	custom: to("custom", texts),
	allowlist: to("allowlist", texts),
	denylist: to("denylist", texts),
	whitelist: to("allowlist", texts),
	blacklist: to("denylist", texts),
});

const execFields: Rows<ExecLayer> = {
	command: to("command", command),
	enabled: to("enabled", bool),
	env: to("environment", environment),
	kill_signal: to("killSignal", text),
	kill_timeout: to("killTimeoutMs", durationMs),
	reload_signal: to("reloadSignal", text),
	splay: to("splayMs", durationMs),
	timeout: to("timeoutMs", durationMs),
};

const dedup: Rows<DedupLayer> = {
	enabled: to("enabled", bool),
	prefix: to("prefix", text),
	ttl: to("ttlMs", durationMs),
	max_stale: to("maxStaleMs", durationMs),
	block_query_wait: to("blockQueryWaitMs", durationMs),
};

const logFile: Rows<LogFileLayer> = {
	path: to("path", text),
	log_rotate_bytes: to("rotateBytes", int),
	log_rotate_duration: to("rotateMs", durationMs),
	log_rotate_max_files: to("maxFiles", int),
};

const template: Rows<TemplateLayer> = {
	source: to("source", text),
	contents: to("contents", text),
	destination: to("destination", text),
	engine: to("engine", text),
	command: to("command", command),
	command_timeout: to("commandTimeoutMs", durationMs),
	exec: to("exec", block(execFields)),
	perms: to("mode", fileMode),
	user: to("user", text),
	group: to("group", text),
	uid: to("uid", int),
	gid: to("gid", int),
	backup: to("backup", bool),
	create_dest_dirs: to("createDirs", bool),
	error_on_missing_key: to("errorOnMissingKey", bool),
	error_fatal: to("errorFatal", bool),
	left_delimiter: to("leftDelimiter", text),
	right_delimiter: to("rightDelimiter", text),
	wait: to("wait", wait),
	sandbox_path: to("sandboxPath", text),
	function_denylist: to("functionDenylist", texts),
	function_blacklist: to("functionDenylist", texts),
	partials: to("partials", texts),
	check: to("check", command),
	check_timeout: to("checkTimeoutMs", durationMs),
	min_bytes: to("minBytes", int),
	min_matches: to("minMatches", field.blocks({ pattern: text, count: int })),
	verify: to("verify", command),
	verify_timeout: to("verifyTimeoutMs", durationMs),
	on_fail: to("onFail", text),
	command_at_start: to("commandAtStart", bool),
	max_age: to("maxAgeMs", durationMs),
	on_stale: to("onStale", text),
	for_each: to("forEach", text),
	prune: to("prune", bool),
};

const templates: Field<readonly TemplateLayer[]> = {
	decode: (entries, path) =>
		field
			.blocks(toFields(template))
			.decode(entries, path)
			.map((each) => toLayer(template, each)),
};

const group: Rows<GroupLayer> = {
	template: to("templates", templates),
	command: to("command", command),
	command_timeout: to("commandTimeoutMs", durationMs),
	exec: to("exec", block(execFields)),
	verify: to("verify", command),
	verify_timeout: to("verifyTimeoutMs", durationMs),
	on_fail: to("onFail", text),
	command_at_start: to("commandAtStart", bool),
	max_age: to("maxAgeMs", durationMs),
	on_stale: to("onStale", text),
	error_fatal: to("errorFatal", bool),
	wait: to("wait", wait),
};

/** Reads any number of `group "NAME" { }` blocks. */
const groups: Field<readonly GroupLayer[]> = {
	decode: (entries, path) =>
		field
			.labelled(toFields(group))
			.decode(entries, path)
			.map(({ label, content }) => ({ ...toLayer(group, content), name: label })),
};

const topLevel: Rows<ConfigLayer> = {
	consul: to(
		"consul",
		textOr((address) => ({ address }), consulBlock),
	),
	vault: to("vault", vaultBlock),
	auto_auth: to("autoAuth", autoAuthBlock),
	nomad: to("nomad", nomadBlock),
	deduplicate: to("dedup", block(dedup)),
	default_delimiters: to(
		"delimiters",
		block<NonNullable<ConfigLayer["delimiters"]>>({ left: to("left", text), right: to("right", text) }),
	),
	exec: to("exec", block<ExecLayer>({ ...execFields, mode: to("mode", text) })),
	kill_signal: to("killSignal", text),
	reload_signal: to("reloadSignal", text),
	log_level: to("logLevel", text),
	log_format: to("logFormat", text),
	log_file: to("logFile", block(logFile)),
	syslog: to(
		"syslog",
		block<NonNullable<ConfigLayer["syslog"]>>({
			enabled: to("enabled", bool),
			facility: to("facility", text),
			name: to("name", text),
		}),
	),
	max_stale: to("maxStaleMs", durationMs),
	pid_file: to("pidFile", text),
	wait: to("wait", wait),
	block_query_wait: to("blockQueryWaitMs", durationMs),
	err_on_failed_lookup: to("errOnFailedLookup", bool),
	partials: to("partials", texts),
	template_error_fatal: to("templateErrorFatal", bool),
	template: to("templates", templates),
	group: to("groups", groups),
	source: to("source", text),
	http: to("http", text),
	announce: to("announce", text),
	command_retry: to("retriesCommands", bool),
	watch_templates: to("watchTemplates", bool),
	haproxy: to("haproxy", haproxyBlocks(command)),
	routes: to("routes", routesBlock),
};

/** Top-level keys from other programs or older versions, and what to do instead. */
const misplacedKeys: Readonly<Record<string, string>> = {
	token: "belongs in the consul { } block",
	auth: "belongs in the consul { } block",
	retry: "belongs in the consul { } block",
	ssl: "belongs in the consul { } block",
};

const onlyForPrograms = "it applies only to the program in the top-level exec block";

/** Keys of consul-template that are accepted but have no effect, each with the explanation for its warning. */
const ignored = new Map([
	["once", "use the -once option"],
	["consul.transport", tunesGoClient],
	["nomad.enabled", "Nomad is queried whenever a template uses it"],
	["vault.grace", "use vault.lease_renewal_threshold"],
	["template.exec.kill_signal", onlyForPrograms],
	["template.exec.kill_timeout", onlyForPrograms],
	["template.exec.reload_signal", onlyForPrograms],
	["template.exec.splay", onlyForPrograms],
	...ignoredTransportKeys("vault"),
	...ignoredTransportKeys("nomad"),
]);

function rejectMisplacedKeys({ entries }: ConfigObject): void {
	const lines = entries.flatMap(({ key, at }) =>
		Object.hasOwn(misplacedKeys, key) ? [`${at.file}:${at.line}:${at.column}: ${key} ${misplacedKeys[key]}`] : [],
	);
	if (lines.length > 0) throw new DiscoError("CONFIG_UNSUPPORTED", lines.join("\n"));
}

/**
 * Parses the text of a configuration file (HCL or JSON), and appends any warnings to `warnings`. Errors:
 * `CONFIG_SYNTAX`, `CONFIG_KEY_UNKNOWN`, `CONFIG_VALUE_INVALID`, `CONFIG_UNSUPPORTED`; each message starts with
 * `FILE:LINE:COLUMN: `.
 */
export function parseConfigLayer(source: string, file: string, warnings: string[] = []): ConfigLayer {
	const warn = (message: string) => warnings.push(message);
	const config = normalizeToolFile(withoutPause(readLenientConfig(source, file)), { ignored, warn });
	rejectMisplacedKeys(config);

	const entries = config.entries.filter(({ key }) => key !== "once");
	return toLayer(topLevel, decodeObject({ ...config, entries }, toFields(topLevel)));
}
