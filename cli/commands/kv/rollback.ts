import { shellWord } from "../../../lib/api/verdict/shell-word.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { historyAdvice, readKvRevisions } from "./log.ts";

export const kvRollback = simpleCommand({
	usage: "[options] KEY",
	about:
		"Restore an earlier value of a key, with its flags, even after a delete. This is a new write, and the history keeps the value that it replaces, so a second rollback undoes the first. It fails if another client writes the key at the same time.",
	examples: ["disco kv rollback app/config", "disco kv rollback -index=123 app/config"],
	flags: {
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		index: { kind: "int", usage: "Index of the value in kv log (default: the newest earlier value)" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one KEY");
		const [key = ""] = rest;

		return withClient(values, io, async (client) => {
			const current = (await client.kv.get(key)).value;
			const currentIndex = current?.ModifyIndex ?? 0;
			const revisions = await readKvRevisions(client, key);

			// Without an index, find the newest earlier value. Skip deletions, because they have no value.
			const wanted =
				values.index === undefined
					? revisions.findLast(({ Index, Deleted }) => Index !== currentIndex && !Deleted)
					: revisions.findLast(({ Index }) => Index <= (values.index ?? 0));
			if (wanted === undefined) {
				const hasEarlier = revisions.some(({ Index }) => Index !== currentIndex);
				const next = !hasEarlier ? historyAdvice : `disco kv log ${shellWord(key)} lists the stored values`;
				throw new DiscoError("KV_NOT_FOUND", `no such value of ${key} is stored; ${next}`);
			}

			const done = wanted.Deleted
				? current === undefined || (await client.kv.delete(key, { cas: currentIndex }))
				: await client.kv.put(key, Buffer.from(wanted.Value ?? "", "base64"), {
						flags: wanted.Flags,
						cas: currentIndex,
					});
			if (!done)
				throw new DiscoError(
					"KV_CONFLICT",
					`another client changed ${key} at the same time; check its value and try again`,
				);

			io.stdout(wanted.Deleted ? `Removed again: ${key}\n` : `Restored: ${key} (value of index ${wanted.Index})\n`);
			return 0;
		});
	},
});
