import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { keysBelow } from "../../input/hidden-entries.ts";

export const kvExport = simpleCommand({
	usage: "[options] [PREFIX]",
	about:
		"Print keys, flags and values (base64) as JSON for kv import. The command fails if the token may not read all keys below the prefix.",
	examples: ["disco kv export app/ > app.json"],
	flags: { ...serverFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 1, "at most one PREFIX");

		return withClient(values, io, async (client, read, hidden) => {
			const [prefix = ""] = rest;
			const stored = await client.kv.list(prefix, read);
			await hidden.refuse(stored, keysBelow(prefix));

			// The JSON is built by hand, because the flags can be a 64-bit bigint, which `JSON.stringify` rejects.
			const entries = stored.value.map(
				(pair) =>
					`\t{\n\t\t"key": ${JSON.stringify(pair.Key)},\n\t\t"flags": ${pair.Flags},\n\t\t"value": ${JSON.stringify(pair.Value ?? "")}\n\t}`,
			);
			io.stdout(entries.length === 0 ? "[]\n" : `[\n${entries.join(",\n")}\n]\n`);
			return 0;
		});
	},
});
