import { DiscoError } from "../../../lib/errors.ts";
import { listWithMore } from "../../../lib/text/lists.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { keysBelow } from "../../input/hidden-entries.ts";
import { namedKeysMax } from "./secrets.ts";

export const kvExport = simpleCommand({
	usage: "[options] [PREFIX]",
	about:
		"Print keys, flags and values (base64) as JSON for kv import. The command fails if the token may not read all keys below the prefix.",
	examples: ["disco kv export app/ > app.json"],
	flags: {
		secrets: {
			kind: "string",
			usage: "Required if there are secrets: include (in plain text) or omit",
			placeholder: "choice",
		},
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 1, "at most one PREFIX");
		const { secrets } = values;
		if (secrets !== undefined && secrets !== "include" && secrets !== "omit")
			throw new DiscoError(
				"FLAG_VALUE_INVALID",
				`option -secrets: invalid value "${secrets}"; expected include or omit`,
			);

		return withClient(values, io, async (client, read, hidden) => {
			const [prefix = ""] = rest;
			const stored = await client.kv.list(prefix, { ...read, mask: secrets !== "include" });
			await hidden.refuse(stored, keysBelow(prefix));

			const secretKeys = stored.value.filter(({ Secret }) => Secret).map(({ Key }) => Key);
			if (secrets === undefined && secretKeys.length > 0)
				throw new DiscoError(
					"ARGUMENT_INVALID",
					`there are secrets among the keys (${listWithMore(secretKeys, namedKeysMax)}); add -secrets=include to export them in plain text, or -secrets=omit to leave them out`,
				);
			const exported = stored.value.filter(({ Secret }) => !Secret || secrets === "include");

			// The JSON is built by hand, because the flags can be a 64-bit bigint, which `JSON.stringify` rejects.
			const entries = exported.map(
				(pair) =>
					`\t{\n\t\t"key": ${JSON.stringify(pair.Key)},\n\t\t"flags": ${pair.Flags},\n\t\t"value": ${JSON.stringify(pair.Value ?? "")}${pair.Secret ? ',\n\t\t"secret": true' : ""}\n\t}`,
			);
			io.stdout(entries.length === 0 ? "[]\n" : `[\n${entries.join(",\n")}\n]\n`);
			return 0;
		});
	},
});
