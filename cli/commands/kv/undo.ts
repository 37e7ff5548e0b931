import { isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";

export const kvUndo = simpleCommand({
	usage: "[options] INDEX",
	about: `Restore all keys that were written at an index to their previous state, for example after a prefix was copied or deleted. Run kv log to find the
index. This is a new write, so it can be undone, too. If any of the keys has been written since, the command fails and changes nothing.`,
	examples: ["disco kv undo 81204", "disco kv undo -dry-run 81204"],
	flags: {
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		"dry-run": { kind: "bool", usage: "Print what would change, without changing anything" },
		note: { kind: "string", usage: "Reason for the change, shown by kv log", placeholder: "text" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one INDEX");
		const [index = ""] = rest;
		if (!/^\d{1,15}$/.test(index))
			throw new DiscoError("ARGUMENT_INVALID", `${index} is not an index; use kv log to find the index`);

		return withClient(values, io, async (client) => {
			const options = { dry: values["dry-run"] === true, ...(values.note === undefined ? {} : { note: values.note }) };
			const { New, Changed, Deleted } = await client.kv.undo(Number(index), options).catch((error: unknown) => {
				if (!isHttpStatus(error, 404)) throw error;
				throw new DiscoError("NOT_SUPPORTED", "this agent does not keep key history");
			});

			const [restored, removed] = options.dry ? ["Would restore", "Would remove"] : ["Restored", "Removed again"];
			for (const key of [...New, ...Changed]) io.stdout(`${restored}: ${key}\n`);
			for (const key of Deleted) io.stdout(`${removed}: ${key}\n`);
			return 0;
		});
	},
});
