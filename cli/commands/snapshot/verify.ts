import { summarizeSnapshot } from "../../../agent/runtime/index.ts";
import { describeDuration } from "../../../lib/duration.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { formatColumns } from "../../../lib/terminal/columns.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { describeLostSecrets, readBackup, readPreviousCluster } from "../cluster/previous-cluster.ts";
import { formatRestoreWarnings } from "./left-out.ts";
import { readSnapshot } from "./read-snapshot.ts";

export const snapshotVerify = simpleCommand({
	usage: "[options] FILE",
	about:
		"Verify a backup: load it as a server would, and print a summary of its contents. The command uses no network and writes nothing, so it cannot disturb a cluster.",
	examples: ["disco snapshot verify backup.snap", "disco snapshot verify -identity=identity.json backup.snap"],
	flags: {
		identity: {
			kind: "string",
			usage: "Also check that this copy of a server's cluster/identity.json belongs to the backup",
			placeholder: "file",
		},
		...formatFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one FILE");
		const [file = ""] = rest;
		const asJson = wantsJson(values.format);

		const { meta, state } = await readSnapshot(file);
		io.stderr(formatRestoreWarnings(state));
		const content = await readBackup(file);
		const summary = summarizeSnapshot(content);
		const previous = await readPreviousCluster(values.identity, content);
		const lostSecrets = previous && describeLostSecrets(content, previous);
		if (lostSecrets !== undefined) throw new DiscoError("IDENTITY_INVALID", lostSecrets);

		// The ID has the form TERM-INDEX-TIME, as in Consul, so it shows when the snapshot was saved.
		const savedAtMs = Number(/^\d+-\d+-(\d{1,15})$/.exec(meta.ID)?.[1]);
		const savedAt = Number.isNaN(savedAtMs) ? null : new Date(savedAtMs).toISOString();
		if (asJson) {
			io.stdout(jsonText({ Saved: savedAt, Index: meta.Index, ...summary }));
			return 0;
		}

		const rows = [
			[
				"Saved",
				savedAt === null ? "unknown" : `${savedAt}, ${describeDuration(Math.max(0, Date.now() - savedAtMs))} ago`,
			],
			["Index", String(meta.Index)],
			["Servers", summary.Servers.map(({ Node, Address }) => `${Node} (${Address})`).join(", ") || "none"],
			["Nodes", String(summary.Nodes)],
			["Services", String(summary.Services)],
			["Instances", String(summary.Instances)],
			["Keys", String(summary.Keys)],
			["Sessions", String(summary.Sessions)],
			["Prepared queries", String(summary.Queries)],
			["Access control", `${summary.Tokens} tokens, ${summary.Policies} policies, ${summary.Roles} roles`],
			...(previous === undefined
				? []
				: [["Identity", `${values.identity ?? "the backup's own"} belongs to this cluster`]]),
		];
		io.stdout(`${formatColumns(rows)}\n${file} can be restored.\n`);
		return 0;
	},
});
