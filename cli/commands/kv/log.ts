import type { Client, KvRevision } from "../../../client/index.ts";
import { isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { fittedColumns } from "../../../lib/terminal/columns.ts";
import { showInvisible } from "../../../lib/text/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { previewValue } from "./preview.ts";
import { maskedValue } from "./secrets.ts";

/** Each key below a prefix needs a request. */
const prefixKeysMax = 1_000;
const parallelReadsMax = 10;

export const kvLog = simpleCommand({
	usage: "[options] KEY|PREFIX/",
	about:
		"Print the latest values of a key, oldest first, with their authors and notes. A name that ends in a slash selects all keys below it, including deleted ones. To restore a value, pass its index to kv rollback.",
	examples: ["disco kv log app/config", "disco kv log app/", "disco kv log -format=json app/config"],
	flags: {
		...formatFlags,
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one KEY or PREFIX/");
		const [name = ""] = rest;
		const isPrefix = name.endsWith("/");
		const json = wantsJson(values.format);

		const revisions = await withClient(values, io, (client) =>
			isPrefix ? readRevisionsBelow(client, name) : readKvRevisions(client, name),
		);
		if (json) {
			io.stdout(jsonText(revisions));
			return 0;
		}

		if (revisions.length === 0) {
			const subject = isPrefix ? `a key below ${name}` : name;
			const prefixAdvice = isPrefix ? "" : " (end a prefix with a slash)";
			io.stderr(`No earlier value of ${subject} is stored${prefixAdvice}; ${historyAdvice}\n`);
			return 0;
		}

		const rows = withNotes([["Index", "Time", "Author", "Value"], ...revisions.map(formatRow)], revisions);
		io.stdout(
			fittedColumns(isPrefix ? withKeys(rows, revisions) : rows, { width: io.columns, expendable: ["Author"] }),
		);
		return 0;
	},
});

/** Tells the user how much history is kept, and how to change that. */
export const historyAdvice =
	'agents keep 10 values of each key by default; to change the number, use a setting such as kv_history { "app/" = "20" }';

/**
 * Reads the revisions of a key. Fails with `NOT_SUPPORTED` if the agent keeps no history, which is the case with
 * Consul.
 */
export async function readKvRevisions(client: Client, key: string): Promise<readonly KvRevision[]> {
	try {
		return (await client.kv.history(key)).value;
	} catch (error) {
		if (isHttpStatus(error, 404)) throw new DiscoError("NOT_SUPPORTED", "this agent does not keep key history");
		throw error;
	}
}

/** Reads the revisions of all keys below a prefix, in the order of their writes. */
async function readRevisionsBelow(client: Client, prefix: string): Promise<readonly KvRevision[]> {
	const { value: keys } = await client.kv.historyKeys(prefix).catch((error: unknown) => {
		if (!isHttpStatus(error, 404)) throw error;
		throw new DiscoError(
			"NOT_SUPPORTED",
			"the history of a prefix needs a newer disco on this agent and on the servers; pass one key",
		);
	});
	if (keys.length > prefixKeysMax) {
		const reason = `${keys.length} keys below ${prefix} have a history, and kv log reads at most ${prefixKeysMax}`;
		throw new DiscoError("ARGUMENT_INVALID", `${reason}; pass a longer prefix`);
	}

	const revisions: KvRevision[] = [];
	for (let from = 0; from < keys.length; from += parallelReadsMax) {
		const reads = keys.slice(from, from + parallelReadsMax).map((key) => readKvRevisions(client, key));
		revisions.push(...(await Promise.all(reads)).flat());
	}
	return revisions.sort((a, b) => a.Index - b.Index);
}

/** Adds a Key column before the values. `rows` is the header followed by one row for each revision. */
function withKeys(
	rows: readonly (readonly string[])[],
	revisions: readonly KvRevision[],
): readonly (readonly string[])[] {
	const cells = ["Key", ...revisions.map(({ Key }) => showInvisible(Key))];
	return rows.map((row, index) => row.toSpliced(3, 0, cells[index] ?? ""));
}

/** Adds a Note column if any revision has a note. `rows` is the header followed by one row for each revision. */
function withNotes(
	rows: readonly (readonly string[])[],
	revisions: readonly KvRevision[],
): readonly (readonly string[])[] {
	if (!revisions.some(({ Note }) => Note)) return rows;
	return rows.map((cells, index) => [...cells, index === 0 ? "Note" : revisions[index - 1]?.Note || "-"]);
}

function formatRow({ Index, Time, Author, Deleted, Value, Secret }: KvRevision): readonly string[] {
	// A revision without a recorded time has the Unix epoch.
	const time = Time.startsWith("1970-") ? "-" : Time;
	const value = Secret ? maskedValue : previewValue(Value);
	return [String(Index), time, Author || "-", Deleted ? "(deleted)" : value];
}
