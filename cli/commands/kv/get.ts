import { kvBytes, type ReadResult } from "../../../client/index.ts";
import { formatColumns } from "../../../lib/terminal/columns.ts";
import type { KvPair } from "../../../protocol/api/index.ts";
import { isCompatible, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { keysBelow } from "../../input/hidden-entries.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { maskedValue } from "./secrets.ts";

export const kvGet = simpleCommand({
	usage: "[options] [KEY or PREFIX]",
	about: "Print the value of a key, or with -recurse or -keys everything below a prefix. -recurse masks secrets.",
	examples: ["disco kv get app/version", "disco kv get -recurse app/", "disco kv get -keys app/"],
	flags: {
		base64: { kind: "bool", usage: "Print values in base64" },
		detailed: { kind: "bool", usage: "Also print indexes, flags and session" },
		keys: { kind: "bool", usage: "Print only key names" },
		recurse: { kind: "bool", usage: "Print everything below the prefix" },
		separator: { kind: "string", usage: "Separator at which -keys groups names (default: /)" },
		...formatFlags,
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		const json = wantsJson(values.format);
		const isPrefix = values.keys === true || values.recurse === true;
		requireArguments(rest, isPrefix ? 0 : 1, 1, isPrefix ? "at most one PREFIX" : "one KEY");

		const key = rest[0] ?? "";
		const isDetailed = values.detailed === true;
		const printableValue = (pair: KvPair) => (values.base64 === true ? (pair.Value ?? "") : kvBytes(pair));

		return withClient(values, io, async (client, read, hidden) => {
			// A list that is really empty is not an error, so this only warns and the exit code stays 0.
			const reportMissingKeys = async (listed: ReadResult<readonly unknown[]>) => {
				if (listed.value.length === 0) {
					await hidden.refuse(listed, keysBelow(key));
					io.stderr(key === "" ? "No keys exist\n" : `No key begins with ${key}\n`);
				} else if (listed.filteredByAcls && !isCompatible(io)) {
					io.stderr("Warning: access control hides some keys from this token\n");
				}
			};

			if (values.keys === true) {
				const names = await client.kv.keys(key, { ...read, separator: values.separator ?? "/" });
				await reportMissingKeys(names);
				io.stdout(json ? jsonText(names.value) : names.value.map((name) => `${name}\n`).join(""));
				return 0;
			}

			if (values.recurse === true) {
				const masks = !isCompatible(io);
				const listed = await client.kv.list(key, { ...read, mask: masks });
				await reportMissingKeys(listed);
				if (masks && listed.value.some(({ Secret }) => Secret))
					io.stderr("Warning: secrets are masked; use disco kv get KEY, or disco kv export -secrets=include\n");

				const entries = listed.value;
				if (json) io.stdout(jsonText(entries));
				else {
					entries.forEach((pair, index) => {
						printValue(
							io.stdout,
							formatListLabel(pair, index, isDetailed),
							pair.Secret && masks ? maskedValue : printableValue(pair),
						);
					});
				}
				return 0;
			}

			const found = (await client.kv.get(key, read)).value;
			if (found === undefined) {
				const hasKeysWithPrefix = (await client.kv.keys(key, { ...read, separator: "/" })).value.length > 0;
				const hint = hasKeysWithPrefix ? "; use -recurse to print the keys with this prefix" : "";
				io.stderr(`Error: no key ${key} exists${hint}\n`);
				return 1;
			}

			if (json) io.stdout(jsonText(found));
			else if (isDetailed) printValue(io.stdout, formatDetails(found), printableValue(found));
			else printValue(io.stdout, "", printableValue(found));
			return 0;
		});
	},
});

/**
 * Returns the text that precedes a value in the output of -recurse. Detailed entries are separated by an empty line.
 */
function formatListLabel(pair: KvPair, index: number, isDetailed: boolean): string {
	if (!isDetailed) return `${pair.Key}:`;
	return index === 0 ? formatDetails(pair) : `\n${formatDetails(pair)}`;
}

/** Writes a label, the value's bytes and a newline. The value is not decoded, because it may be binary. */
function printValue(stdout: (text: string | Uint8Array) => void, label: string, value: string | Uint8Array): void {
	stdout(Buffer.concat([Buffer.from(label), Buffer.from(value), Buffer.from("\n")]));
}

/**
 * Formats a table with all fields of a key. The text ends where the value begins, so that the caller can append the
 * value's bytes. The `|` is a placeholder that marks this position.
 */
function formatDetails(pair: KvPair): string {
	const rows = formatColumns([
		["CreateIndex", String(pair.CreateIndex)],
		["Flags", String(pair.Flags)],
		["Key", pair.Key],
		["LockIndex", String(pair.LockIndex)],
		["ModifyIndex", String(pair.ModifyIndex)],
		["Session", pair.Session ?? "-"],
		["Value", "|"],
	]);

	return rows.slice(0, rows.lastIndexOf("|"));
}
