/**
 * Options for `normalizeToolFile`, which applies the conventions of consul-template's and envconsul's configuration
 * files. A path is the keys that lead to an entry, joined with dots, such as `consul.retry.backoff`.
 */
import type { ConfigEntry, ConfigNode, ConfigObject } from "./node.ts";

export interface ToolFileRules {
	/** Maps the path of each ignored key to the reason why it has no effect. */
	readonly ignored: ReadonlyMap<string, string>;
	readonly warn: (message: string) => void;
}

/** For these keys, a plain number is a duration in nanoseconds. */
const durationPathPattern =
	/(?:^|\.)(?:(?:command|kill|dial|idle_conn|tls_handshake)_timeout|exec\.timeout|splay|max_stale|block_query_wait|(?:max_)?backoff|wait\.(?:min|max)|deduplicate\.ttl|dial_keep_alive|(?:default_lease|log_rotate)_duration)$/;

/** For these keys, a string is a comma-separated list. */
const listPathPattern = /(?:\.env\.|\.function_)(?:allow|deny|white|black)list$/;

/** For these keys, an empty string selects the default. */
const optionalPathPattern =
	/(?:^|\.)(?:template\.(?:user|group|sandbox_path|(?:left|right)_delimiter)|default_delimiters\.\w+|consul\.(?:address|token_file|ssl\.(?:cert|key|ca_cert|ca_path|server_name)))$/;

/** For these blocks, only the last one in a file takes effect. */
const singleBlockPattern =
	/^(?:consul|vault|nomad|auto_auth|exec|env|wait|ssl|auth|retry|transport|syslog|log_file|deduplicate|default_delimiters|restart|routes)$/;

const nanosecondsPerMs = 1_000_000;

/** The reason to report for an ignored key that configures only Go's HTTP client. */
export const tunesGoClient = "it tunes Go's HTTP client";

/**
 * Returns the paths of the keys in a server's `transport` block for which disco has no equivalent, each with the
 * reason.
 */
export function ignoredTransportKeys(server: string): readonly (readonly [string, string])[] {
	const keys = ["dial_keep_alive", "max_idle_conns", "max_idle_conns_per_host", "tls_handshake_timeout"];
	return keys.map((key) => [`${server}.transport.${key}`, tunesGoClient]);
}

/**
 * Converts a consul-template or envconsul file into the form that the schemas expect, and warns about entries that have
 * no effect. `parent` is the path of `object`, and is empty for the whole file.
 */
export function normalizeToolFile(object: ConfigObject, rules: ToolFileRules, parent = ""): ConfigObject {
	const lastByKey = new Map(object.entries.map((entry) => [entry.key.toLowerCase(), entry]));

	const entries = object.entries.flatMap((entry): readonly ConfigEntry[] => {
		const { at, value } = entry;
		const key = entry.key.toLowerCase();
		const path = parent === "" ? key : `${parent}.${key}`;
		const warn = (text: string) => rules.warn(`${at.file}:${at.line}:${at.column}: ${path} ${text}`);

		const reason = rules.ignored.get(path);
		if (reason !== undefined) warn(`has no effect: ${reason}`);

		// A repeated key replaces the earlier one, unless it is a block that may occur several times.
		const last = lastByKey.get(key) ?? entry;
		if (last !== entry && (!hasBlocks(value) || singleBlockPattern.test(key))) {
			warn(`has no effect: line ${last.at.line} replaces it; merge the two definitions`);
		}

		if (value.kind === "number" && value.value > 0 && durationPathPattern.test(path)) {
			if (value.value < nanosecondsPerMs) warn(`is ${value.text} nanoseconds; add a unit, as in "${value.text}s"`);
			return [{ ...entry, value: { kind: "string", value: `${value.value}ns`, at: value.at } }];
		}

		// Drop the entry, so that the default applies.
		if (value.kind === "string" && value.value === "" && optionalPathPattern.test(path)) return [];
		return [{ ...entry, value: normalizeValue(value, rules, path) }];
	});

	return { ...object, entries };
}

function normalizeValue(node: ConfigNode, rules: ToolFileRules, path: string): ConfigNode {
	if (node.kind === "string" && listPathPattern.test(path)) {
		const texts = node.value.split(",").filter((text) => text !== "");
		return { kind: "list", items: texts.map((value) => ({ ...node, value })), at: node.at };
	}

	const normalizeBlock = (item: ConfigNode) => (item.kind === "object" ? normalizeToolFile(item, rules, path) : item);
	return node.kind === "list" ? { ...node, items: node.items.map(normalizeBlock) } : normalizeBlock(node);
}

function hasBlocks(node: ConfigNode): boolean {
	return node.kind === "object" || (node.kind === "list" && node.items.some(hasBlocks));
}
