import type { FlagSpecs } from "../../../lib/options/flags.ts";
import type { CommandIo } from "../../command.ts";
import { serverFlags } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

/** The options of the commands that print an ACL object. */
export const aclOutputFlags = {
	...formatFlags,
	meta: { kind: "bool", usage: "Also print the content hash and the Raft indexes" },
	...serverFlags,
} as const satisfies FlagSpecs;

interface OutputValues {
	readonly format?: string;
	readonly meta?: boolean;
}

/**
 * Prints a value according to `-format` and `-meta`, and returns the exit code 0. `formats.text` renders the readable
 * form. `formats.json`, if present, converts the value before it is printed as JSON.
 */
export function printAclObject<Value>(
	value: Value,
	{ format, meta = false }: OutputValues,
	io: CommandIo,
	formats: { readonly text: (value: Value, meta: boolean) => string; readonly json?: (value: Value) => unknown },
): number {
	if (wantsJson(format)) io.stdout(jsonText(formats.json === undefined ? value : formats.json(value)));
	else io.stdout(formats.text(value, meta));
	return 0;
}

/** Returns `Name:    value` lines. The values are in one column, which begins after `width` characters. */
export function fieldLines(fields: readonly (readonly [name: string, value: string])[], width: number): string {
	return fields.map(([name, value]) => `${`${name}:`.padEnd(width)}${value}\n`).join("");
}

interface Meta {
	readonly Hash?: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** Returns the fields that `-meta` adds. */
export function metaFields(value: Meta, meta: boolean): readonly (readonly [string, string])[] {
	if (!meta) return [];
	return [
		...(value.Hash === undefined ? [] : [["Hash", Buffer.from(value.Hash, "base64").toString("hex")] as const]),
		["Create Index", String(value.CreateIndex)],
		["Modify Index", String(value.ModifyIndex)],
	];
}

/** Indents every line that is not empty. */
export function indentLines(text: string, prefix: string): string {
	return text.replace(/^(?=.)/gm, prefix);
}

/** Formats an API timestamp as Go prints it: `2026-12-24 03:00:55.34 +0000 UTC`. */
export function formatGoTime(time: string): string {
	return time.replace("T", " ").replace(/Z$/, " +0000 UTC");
}
