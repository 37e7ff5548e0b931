import { DiscoError } from "../../../lib/errors.ts";
import { type KvEntry, parseExport } from "../../../protocol/kv-export.ts";

interface ParseOptions {
	/** The file's name, for error messages. */
	readonly name: string;
	/** The prefix of all keys. It distinguishes keys from value lines that also contain a colon. */
	readonly prefix: string;
	/** Keys that may be in the file. They are used to find the end of a key that contains colons. */
	readonly known: ReadonlySet<string>;
	/**
	 * `latin1` if the file is not UTF-8, because it contains a binary value. `prefix` and `known` then use the same
	 * encoding.
	 */
	readonly encoding?: "utf8" | "latin1";
}

/**
 * Parses keys and values from the output of disco, Consul or the API: the JSON of `kv export` and
 * `/v1/kv/PREFIX?recurse`, and the text of `kv get -recurse` and `kv get -detailed`. Fails with `KV_EXPORT_INVALID`.
 */
export function parseKvOutput(text: string, options: ParseOptions): readonly KvEntry[] {
	const trimmed = text.trimStart();
	if (trimmed === "") return [];
	if (isJsonOutput(trimmed)) return trimmed.startsWith("null") ? [] : parseExport(trimmed, options.name);

	const isDetailed = /^CreateIndex\s+\d+\s*\n/.test(trimmed);
	return isDetailed ? parseDetailed(trimmed, options) : parseLines(text, options);
}

/** Returns whether the output is JSON rather than lines of keys and values. */
export function isJsonOutput(text: string): boolean {
	return /^\s*(?:\[\s*[{\]]|\{|null\b)/.test(text);
}

const detailedFieldPattern = /^(CreateIndex|Flags|Key|LockIndex|ModifyIndex|Partition|Namespace|Session) {2,}(.*)$/;

/**
 * Parses the output of `kv get -detailed`: one block of `Field  content` lines for each key. The `Value` field comes
 * last and may have several lines, so a block ends only where the next `CreateIndex` line begins.
 */
function parseDetailed(text: string, { name, encoding }: ParseOptions): readonly KvEntry[] {
	const blocks = text.replace(/\n$/, "").split(/\n\n(?=CreateIndex +\d+ *\n)/);
	return blocks.map((block) => {
		const lines = block.split("\n");
		const valueLineIndex = lines.findIndex((line) => /^Value(?: |$)/.test(line));
		const fields = new Map(
			lines.slice(0, valueLineIndex).flatMap((line) => {
				const match = detailedFieldPattern.exec(line);
				return match === null ? [] : [[match[1] ?? "", match[2]?.trimEnd() ?? ""] as const];
			}),
		);

		const key = fields.get("Key");
		const flags = fields.get("Flags") ?? "0";
		if (valueLineIndex < 0 || key === undefined || !/^\d+$/.test(flags))
			throw new DiscoError(
				"KV_EXPORT_INVALID",
				`${name} is not the output of kv get -detailed: ${JSON.stringify(lines[0] ?? "")}`,
			);

		const first = (lines[valueLineIndex] ?? "").slice(valueColumn(lines[0] ?? ""));
		return {
			key,
			flags: BigInt(flags),
			value: Buffer.from([first, ...lines.slice(valueLineIndex + 1)].join("\n"), encoding),
		};
	});
}

/** Returns the offset at which the fields' contents begin, based on the first line of a block. */
function valueColumn(line: string): number {
	return /^CreateIndex +/.exec(line)?.[0].length ?? 0;
}

/**
 * Parses the `KEY:VALUE` lines of `kv get -recurse`. A value may span several lines, so a line begins a new entry only
 * if its key has the prefix and sorts after the previous key. Any other line continues the previous value.
 */
function parseLines(text: string, { name, prefix, known, encoding }: ParseOptions): readonly KvEntry[] {
	const entries: { readonly key: string; readonly lines: string[] }[] = [];
	for (const line of text.replace(/\n$/, "").split("\n")) {
		const colon = findKeyEnd(line, prefix.length, known);
		const key = line.slice(0, Math.max(0, colon));
		const last = entries.at(-1);
		const startsEntry = colon > 0 && key.startsWith(prefix) && (last === undefined || sortsAfter(key, last.key));

		if (startsEntry) entries.push({ key, lines: [line.slice(colon + 1)] });
		else if (last === undefined)
			throw new DiscoError(
				"KV_EXPORT_INVALID",
				`${name} is not the output of kv export, kv get -recurse or the API${prefix === "" ? "" : ` for keys below ${prefix}`}: ${JSON.stringify(line.slice(0, 60))}`,
			);
		else last.lines.push(line);
	}

	return entries.map(({ key, lines }) => ({ key, flags: 0n, value: Buffer.from(lines.join("\n"), encoding) }));
}

/** Limits how many colons of a line are checked. A key has only a few; the others belong to the value. */
const colonsMax = 32;

/** Returns the position of the colon that ends the key: the one after the longest known key, or else the first one. */
function findKeyEnd(line: string, start: number, known: ReadonlySet<string>): number {
	const first = line.indexOf(":", start);
	let keyEnd = first;
	for (
		let position = first, count = 0;
		position >= 0 && count < colonsMax;
		position = line.indexOf(":", position + 1), count++
	)
		if (known.has(line.slice(0, position))) keyEnd = position;
	return keyEnd;
}

/** Returns whether `key` sorts after `previousKey` in byte order, which is how keys are listed. */
function sortsAfter(key: string, previousKey: string): boolean {
	return Buffer.compare(Buffer.from(key), Buffer.from(previousKey)) > 0;
}
