import { DiscoError } from "../../../lib/errors.ts";
import { shellWord } from "../../../lib/text/shell.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { historyAdvice, readKvRevisions } from "./log.ts";

const beforeCreation = { Deleted: true } as const;

export const kvRollback = simpleCommand({
	usage: "[options] KEY",
	about:
		"Restore an earlier value of a key, with its flags, even after a delete. If the key has only its first value, it is removed. A rollback is a new write, and the replaced value stays in the history, so a second rollback undoes the first. The command fails if another client writes the key at the same time.",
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
			const current = (await client.kv.get(key, { mask: true })).value;
			const currentIndex = current?.ModifyIndex ?? 0;
			const revisions = await readKvRevisions(client, key);

			// Without -index, choose the previous value, skipping deletions because they have no value. With -index, choose
			// the revision that was current at that index, which may be a deletion.
			const target =
				values.index === undefined
					? revisions.findLast(({ Index, Deleted }) => Index !== currentIndex && !Deleted)
					: revisions.findLast(({ Index }) => Index <= (values.index ?? 0));
			// Before its first value, the key did not exist. That value must be stored, so that this can be undone.
			const isFirstValue = current?.CreateIndex === currentIndex && revisions.at(-1)?.Index === currentIndex;
			const previous = target ?? (isFirstValue && values.index === undefined ? beforeCreation : undefined);
			if (previous === undefined) {
				const hasEarlier = revisions.some(({ Index }) => Index !== currentIndex);
				const advice = hasEarlier ? `run disco kv log ${shellWord(key)} to list the stored values` : historyAdvice;
				throw new DiscoError("KV_NOT_FOUND", `the requested value of ${key} is not stored; ${advice}`);
			}

			// Restoring a deletion means deleting the key, unless it is already gone. Check-and-set detects concurrent
			// writes.
			let succeeded: boolean;
			if (!previous.Deleted && previous.Secret) {
				// The history does not give out the values of a secret, so the server restores it.
				await client.kv.rollback(key, previous.Index, { cas: currentIndex });
				succeeded = true;
			} else if (!previous.Deleted) {
				const value = Buffer.from(previous.Value ?? "", "base64");
				succeeded = await client.kv.put(key, value, { flags: previous.Flags, cas: currentIndex });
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

			io.stdout(previous.Deleted ? `Removed again: ${key}\n` : `Restored: ${key} (value of index ${previous.Index})\n`);
			return 0;
		});
	},
});
