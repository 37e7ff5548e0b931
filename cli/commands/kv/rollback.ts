import { DiscoError } from "../../../lib/errors.ts";
import { shellWord } from "../../../lib/text/shell.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { historyAdvice, readKvRevisions } from "./log.ts";

export const kvRollback = simpleCommand({
	usage: "[options] KEY",
	about:
		"Restore an earlier value of a key, with its flags, even after a delete. A rollback is a new write, and the replaced value stays in the history, so a second rollback undoes the first. The command fails if another client writes the key at the same time.",
	examples: ["disco kv rollback app/config", "disco kv rollback -index=123 app/config"],
	flags: {
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		index: { kind: "int", usage: "Index of the value to restore, as shown by kv log (default: the previous value)" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one KEY");
		const [key = ""] = rest;

		return withClient(values, io, async (client) => {
			const current = (await client.kv.get(key)).value;
			const currentIndex = current?.ModifyIndex ?? 0;
			const revisions = await readKvRevisions(client, key);

			// Without -index, choose the previous value, skipping deletions because they have no value. With -index, choose
			// the revision that was current at that index, which may be a deletion.
			const target =
				values.index === undefined
					? revisions.findLast(({ Index, Deleted }) => Index !== currentIndex && !Deleted)
					: revisions.findLast(({ Index }) => Index <= (values.index ?? 0));
			if (target === undefined) {
				const hasEarlier = revisions.some(({ Index }) => Index !== currentIndex);
				const advice = hasEarlier ? `run disco kv log ${shellWord(key)} to list the stored values` : historyAdvice;
				throw new DiscoError("KV_NOT_FOUND", `the requested value of ${key} is not stored; ${advice}`);
			}

			// Restoring a deletion means deleting the key, unless it is already gone. Check-and-set detects concurrent
			// writes.
			let succeeded: boolean;
			if (!target.Deleted) {
				const value = Buffer.from(target.Value ?? "", "base64");
				succeeded = await client.kv.put(key, value, { flags: target.Flags, cas: currentIndex });
			} else if (current === undefined) {
				succeeded = true;
			} else {
				succeeded = await client.kv.delete(key, { cas: currentIndex });
			}

			if (!succeeded)
				throw new DiscoError(
					"KV_CONFLICT",
					`another client changed ${key} at the same time; check its value and try again`,
				);

			io.stdout(target.Deleted ? `Removed again: ${key}\n` : `Restored: ${key} (value of index ${target.Index})\n`);
			return 0;
		});
	},
});
