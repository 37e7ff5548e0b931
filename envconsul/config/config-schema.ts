import { parseBasicAuth } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type Decoded, field, invalidValue } from "../../lib/hcl/index.ts";
import { tryParseWait } from "../../lib/options/wait.ts";
import { autoAuthBlock, retryBlock, sslBlock, transportBlock, vaultBlock } from "../../lib/secrets/blocks.ts";

/** A command as a list of words. A single word that contains spaces is a command line for the shell. */
const commandField = field.custom<readonly string[]>((node, path) => {
	if (node.kind === "string") return node.value === "" ? [] : [node.value];
	if (node.kind === "list" && node.items.every((item) => item.kind === "string")) {
		return node.items.map((item) => (item.kind === "string" ? item.value : ""));
	}
	throw invalidValue(node, path, 'a string or a list of strings, as in ["flask", "run"]');
});

/** Credentials for basic authentication: either `"USER:PASSWORD"` or a block. */
const authField = field.textOr(
	(text) => ({ enabled: true, ...parseBasicAuth(text) }),
	field.object({ enabled: field.bool, username: field.text, password: field.text }),
);

/**
 * Parses `MIN` or `MIN:MAX` into milliseconds. An empty string disables waiting. Error: `FLAG_VALUE_INVALID`, whose
 * message names the option or key `origin`.
 */
export function parseWait(text: string, origin: string): { readonly min?: number; readonly max?: number } {
	if (text.trim() === "") return { min: 0 };
	const range = tryParseWait(text);
	if (range !== undefined) return { min: range.minMs, max: range.maxMs };
	throw new DiscoError("FLAG_VALUE_INVALID", `${origin}: "${text}" is not MIN or MIN:MAX, such as 5s or 5s:20s`);
}

const consulBlock = field.object({
	address: field.text,
	namespace: field.parsed(
		(text) => (text === "" ? text : undefined),
		"empty, which it must be because disco has no namespaces",
	),
	token: field.text,
	token_file: field.text,
	auth: authField,
	retry: retryBlock,
	ssl: sslBlock,
	transport: transportBlock,
});

/**
 * The schema of the `prefix` and `secret` blocks. As in envconsul, `key` blocks only have an effect inside `secret`.
 */
const pathBlocks = field.blocks({
	path: field.text,
	format: field.text,
	no_prefix: field.bool,
	optional: field.bool,
	key: field.blocks({ name: field.text, format: field.text }),
});

/** All keys of a configuration file, named as in envconsul. */
export const configSchema = {
	consul: field.textOr((address) => ({ address }), consulBlock),
	exec: field.object({
		command: commandField,
		enabled: field.bool,
		env: field.object({
			pristine: field.bool,
			custom: field.texts,
			allowlist: field.texts,
			denylist: field.texts,
			whitelist: field.texts,
			blacklist: field.texts,
		}),
		kill_signal: field.text,
		kill_timeout: field.durationMs,
		reload_signal: field.text,
		splay: field.durationMs,
		timeout: field.durationMs,
	}),
	kill_signal: field.text,
	reload_signal: field.text,
	log_format: field.text,
	log_level: field.text,
	max_stale: field.durationMs,
	pid_file: field.text,
	prefix: pathBlocks,
	service: field.blocks({
		query: field.text,
		format_id: field.text,
		format_name: field.text,
		format_address: field.text,
		format_tag: field.text,
		format_port: field.text,
	}),

	// The keys from here to `restart` are disco-env's additions; envconsul does not have them.
	http: field.text,
	service_links: field.texts,
	map: field.texts,
	default: field.texts,
	separator: field.text,
	keep_existing: field.bool,
	cache: field.text,
	cache_secrets: field.bool,
	file: field.text,
	format: field.text,
	on_change: field.text,
	command_at_start: field.bool,
	command_retry: field.bool,
	restart: field.object({
		lock: field.text,
		limit: field.int,
		ready: field.text,
		ready_timeout: field.durationMs,
		abort_after: field.int,
	}),

	// More of envconsul's keys.
	pristine: field.bool,
	sanitize: field.bool,
	upcase: field.bool,
	syslog: field.object({ enabled: field.bool, facility: field.text, name: field.text }),
	wait: field.textOr(parseWait, field.object({ min: field.durationMs, max: field.durationMs })),
	secret: pathBlocks,
	vault: vaultBlock,
	auto_auth: autoAuthBlock,

	// Old names of envconsul's keys, which are still accepted.
	token: field.text,
	auth: authField,
	ssl: sslBlock,
	retry: field.durationMs,
	splay: field.durationMs,
	timeout: field.durationMs,
	path: field.any,
};

/** The settings from one configuration file or from the command line. Both use the configuration file's key names. */
export type Layer = Decoded<typeof configSchema>;
