import type { Client, KvRevision } from "../../../client/index.ts";
import { isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { fittedColumns } from "../../output/columns.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { previewValue } from "./preview.ts";

export const kvLog = simpleCommand({
	usage: "[options] KEY",
	about:
		"Print the latest values of a key, oldest first, with their authors and notes. To restore a value, pass its index to kv rollback.",
	examples: ["disco kv log app/config", "disco kv log -format=json app/config"],
	flags: {
		...formatFlags,
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one KEY");
		const json = wantsJson(values.format);

		const revisions = await withClient(values, io, (client) => readKvRevisions(client, rest[0] ?? ""));
		if (json) {
			io.stdout(jsonText(revisions));
			return 0;
		}

		if (revisions.length === 0) io.stderr(`No earlier value of ${rest[0]} is stored; ${historyAdvice}\n`);
		else
			io.stdout(
				fittedColumns(withNotes([["Index", "Time", "Author", "Value"], ...revisions.map(formatRow)], revisions), {
					width: io.columns,
					expendable: ["Author"],
				}),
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

/** Adds a Note column if any revision has a note. `rows` is the header followed by one row for each revision. */
function withNotes(
	rows: readonly (readonly string[])[],
	revisions: readonly KvRevision[],
): readonly (readonly string[])[] {
	if (!revisions.some(({ Note }) => Note)) return rows;
	return rows.map((cells, index) => [...cells, index === 0 ? "Note" : revisions[index - 1]?.Note || "-"]);
}

function formatRow({ Index, Time, Author, Deleted, Value }: KvRevision): readonly string[] {
	// A revision without a recorded time has the Unix epoch.
	const time = Time.startsWith("1970-") ? "-" : Time;
	return [String(Index), time, Author || "-", Deleted ? "(deleted)" : previewValue(Value)];
}
