import { requireArguments, simpleCommand } from "../../command.ts";
import { formatFlags, wantsJson } from "../../output/format.ts";
import { consulRecords } from "./consul-records.ts";
import { readSnapshot, type SnapshotMeta } from "./read-snapshot.ts";
import { isDiscoState, keyOf, stateRecords } from "./state-records.ts";

interface Sum {
	readonly Name: string;
	Sum: number;
	Count: number;
}

const kvDepthDefault = 2;

export const snapshotInspect = simpleCommand({
	usage: "[options] FILE",
	about:
		"Check a snapshot file and print the number and size of its records by type. The command does not contact an agent.",
	examples: ["disco snapshot inspect -kvdetails backup.snap"],
	flags: {
		...formatFlags,
		kvdepth: { kind: "int", usage: "Number of key path segments that -kvdetails groups by (default: 2)" },
		kvdetails: { kind: "bool", usage: "Print the space used by each key prefix" },
		kvfilter: {
			kind: "string",
			usage: "With -kvdetails: only keys that start with this prefix",
			placeholder: "prefix",
		},
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one FILE");
		const asJson = wantsJson(values.format);
		const { meta, state } = await readSnapshot(rest[0] ?? "");

		const types = new Map<string, Sum>();
		const keys = new Map<string, Sum>();
		const depth = values.kvdepth ?? kvDepthDefault;
		for (const { name, sizeBytes, key } of recordsOf(state, values.kvdetails === true)) {
			add(types, name, sizeBytes);
			if (key?.startsWith(values.kvfilter ?? "")) add(keys, key.split("/").slice(0, depth).join("/"), sizeBytes);
		}

		const details = values.kvdetails === true ? sorted(keys) : undefined;
		io.stdout(asJson ? json(meta, sorted(types), details) : pretty(meta, sorted(types), details));
		return 0;
	},
});

/** Yields the records of a disco or Consul state. With `withKeys`, KV records include their key. */
function* recordsOf(state: Uint8Array, withKeys: boolean) {
	if (isDiscoState(state)) {
		for (const { name, sizeBytes, content } of stateRecords(state))
			yield { name, sizeBytes, key: withKeys && name === "kv" ? keyOf(content) : undefined };
		return;
	}

	for (const { name, sizeBytes, value } of consulRecords(state)) {
		const key = withKeys && name === "KVS" ? (value as { readonly Key?: unknown }).Key : undefined;
		// Consul encodes strings as raw bytes.
		yield {
			name,
			sizeBytes,
			key: key instanceof Uint8Array || typeof key === "string" ? Buffer.from(key).toString() : undefined,
		};
	}
}

function add(sums: Map<string, Sum>, name: string, sizeBytes: number): void {
	const sum = sums.get(name) ?? { Name: name, Sum: 0, Count: 0 };
	sum.Sum += sizeBytes;
	sum.Count++;
	sums.set(name, sum);
}

/** Returns the sums, largest first. */
function sorted(sums: ReadonlyMap<string, Sum>): readonly Sum[] {
	return [...sums.values()].sort((a, b) => b.Sum - a.Sum || (a.Name < b.Name ? -1 : 1));
}

function total(sums: readonly Sum[]): number {
	return sums.reduce((sum, each) => sum + each.Sum, 0);
}

function json(meta: SnapshotMeta, types: readonly Sum[], keys: readonly Sum[] | undefined): string {
	const { ID, Size, Index, Term, Version } = meta;
	const body = {
		Meta: { ID, Size, Index, Term, Version },
		Stats: types,
		...(keys === undefined ? {} : { StatsKV: keys }),
		TotalSize: total(types),
		...(keys === undefined ? {} : { TotalSizeKV: total(keys) }),
	};
	return `${JSON.stringify(body, null, "   ")}\n`;
}

function pretty(meta: SnapshotMeta, types: readonly Sum[], keys: readonly Sum[] | undefined): string {
	const head = (["ID", "Size", "Index", "Term", "Version"] as const).map(
		(name) => ` ${name.padEnd(12)} ${meta[name]}\n`,
	);
	return `${head.join("")}\n${table("Type", types)}${keys === undefined ? "" : `\n${table("Key Name", keys)}`}`;
}

function table(title: string, sums: readonly Sum[]): string {
	const width = Math.max(title.length, ...sums.map(({ Name }) => Name.length)) + 4;
	const row = (name: string, count: string, size: string) => ` ${name.padEnd(width)}${count.padEnd(11)}${size}\n`;
	const line = row("----", "----", "----");

	return [
		row(title, "Count", "Size"),
		line,
		...sums.map((sum) => row(sum.Name, String(sum.Count), sizeText(sum.Sum))),
		line,
		row("Total", "", sizeText(total(sums))),
	].join("");
}

/** Returns a size such as `559B`, `1.2KB` or `3MB`. */
function sizeText(bytes: number): string {
	const units = ["B", "KB", "MB", "GB"];
	let value = bytes;
	let unit = 0;
	while (value >= 1024 && unit < units.length - 1) {
		value /= 1024;
		unit++;
	}

	return `${unit === 0 ? value : Math.round(value * 10) / 10}${units[unit]}`;
}
