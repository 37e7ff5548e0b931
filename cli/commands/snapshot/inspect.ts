import { requireArguments, simpleCommand } from "../../command.ts";
import { formatFlags, wantsJson } from "../../output/format.ts";
import { consulRecords } from "./consul-records.ts";
import { readSnapshot, type SnapshotMeta } from "./read-snapshot.ts";
import { isDiscoState, readKvKey, stateRecords } from "./state-records.ts";

/**
 * The total size in bytes (`Sum`) and the number of the records of one type or key prefix. The field names are those of
 * the JSON output.
 */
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
			usage: "With -kvdetails: include only keys that start with this prefix",
			placeholder: "prefix",
		},
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one FILE");
		const asJson = wantsJson(values.format);
		const { meta, state } = await readSnapshot(rest[0] ?? "");

		const totalsByType = new Map<string, Sum>();
		const totalsByPrefix = new Map<string, Sum>();
		const depth = values.kvdepth ?? kvDepthDefault;
		for (const { name, sizeBytes, key } of readRecords(state, values.kvdetails === true)) {
			addToSum(totalsByType, name, sizeBytes);
			if (key?.startsWith(values.kvfilter ?? ""))
				addToSum(totalsByPrefix, key.split("/").slice(0, depth).join("/"), sizeBytes);
		}

		const details = values.kvdetails === true ? sortBySize(totalsByPrefix) : undefined;
		io.stdout(
			asJson
				? formatJson(meta, sortBySize(totalsByType), details)
				: formatPretty(meta, sortBySize(totalsByType), details),
		);
		return 0;
	},
});

/** Yields the records of a disco or Consul state. With `withKeys`, KV records include their key. */
function* readRecords(state: Uint8Array, withKeys: boolean) {
	if (isDiscoState(state)) {
		for (const { name, sizeBytes, content } of stateRecords(state))
			yield {
				name,
				sizeBytes,
				key: withKeys && (name === "kv" || name === "secret-kv") ? readKvKey(content) : undefined,
			};
		return;
	}

	for (const { name, sizeBytes, value } of consulRecords(state)) {
		const key = withKeys && name === "KVS" ? (value as { readonly Key?: unknown }).Key : undefined;
		// Consul encodes strings as raw bytes, so the key may have to be decoded.
		yield {
			name,
			sizeBytes,
			key: key instanceof Uint8Array || typeof key === "string" ? Buffer.from(key).toString() : undefined,
		};
	}
}

function addToSum(sums: Map<string, Sum>, name: string, sizeBytes: number): void {
	const sum = sums.get(name) ?? { Name: name, Sum: 0, Count: 0 };
	sum.Sum += sizeBytes;
	sum.Count++;
	sums.set(name, sum);
}

/** Returns the sums, largest first. */
function sortBySize(sums: ReadonlyMap<string, Sum>): readonly Sum[] {
	return [...sums.values()].sort((a, b) => b.Sum - a.Sum || (a.Name < b.Name ? -1 : 1));
}

function totalSize(sums: readonly Sum[]): number {
	return sums.reduce((sum, each) => sum + each.Sum, 0);
}

function formatJson(
	meta: SnapshotMeta,
	totalsByType: readonly Sum[],
	totalsByPrefix: readonly Sum[] | undefined,
): string {
	const { ID, Size, Index, Term, Version } = meta;
	const body = {
		Meta: { ID, Size, Index, Term, Version },
		Stats: totalsByType,
		...(totalsByPrefix === undefined ? {} : { StatsKV: totalsByPrefix }),
		TotalSize: totalSize(totalsByType),
		...(totalsByPrefix === undefined ? {} : { TotalSizeKV: totalSize(totalsByPrefix) }),
	};
	return `${JSON.stringify(body, null, "   ")}\n`;
}

function formatPretty(
	meta: SnapshotMeta,
	totalsByType: readonly Sum[],
	totalsByPrefix: readonly Sum[] | undefined,
): string {
	const head = (["ID", "Size", "Index", "Term", "Version"] as const).map(
		(name) => ` ${name.padEnd(12)} ${meta[name]}\n`,
	);
	return `${head.join("")}\n${formatTable("Type", totalsByType)}${totalsByPrefix === undefined ? "" : `\n${formatTable("Key Name", totalsByPrefix)}`}`;
}

function formatTable(title: string, sums: readonly Sum[]): string {
	const width = Math.max(title.length, ...sums.map(({ Name }) => Name.length)) + 4;
	const row = (name: string, count: string, size: string) => ` ${name.padEnd(width)}${count.padEnd(11)}${size}\n`;
	const separator = row("----", "----", "----");

	return [
		row(title, "Count", "Size"),
		separator,
		...sums.map((sum) => row(sum.Name, String(sum.Count), formatSize(sum.Sum))),
		separator,
		row("Total", "", formatSize(totalSize(sums))),
	].join("");
}

/** Returns a size such as `559B`, `1.2KB` or `3MB`. */
function formatSize(bytes: number): string {
	const units = ["B", "KB", "MB", "GB"];
	let value = bytes;
	let unit = 0;
	while (value >= 1024 && unit < units.length - 1) {
		value /= 1024;
		unit++;
	}

	return `${unit === 0 ? value : Math.round(value * 10) / 10}${units[unit]}`;
}
