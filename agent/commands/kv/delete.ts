import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { isCompatible, requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, serverFlags, withClient } from "../input/client-flags.ts";

export const kvDelete = simpleCommand({
	usage: "[options] KEY or PREFIX",
	about: "Remove a key, or with -recurse everything below a prefix. It is no error if nothing is there.",
	examples: ["disco kv delete app/version", "disco kv delete -recurse app/"],
	flags: {
		cas: { kind: "bool", usage: "Remove only if the key's ModifyIndex is -modify-index" },
		"modify-index": { kind: "int", usage: "Index for -cas, above 0", placeholder: "index" },
		note: { kind: "string", usage: "Reason for the change, which kv log shows", placeholder: "text" },
		recurse: { kind: "bool", usage: "Remove everything below the prefix" },
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, values.recurse === true ? 0 : 1, 1, "one KEY or PREFIX");
		const index = values["modify-index"] ?? 0;
		if (values.cas === true && values.recurse === true) throw invalid("-cas and -recurse exclude each other");
		if (values.cas === true && index <= 0) throw invalid("-cas needs a -modify-index above 0");
		if (values.cas !== true && index !== 0) throw invalid("-modify-index is for -cas; add -cas");
		const key = rest[0] ?? "";
		return withClient(values, io, async (client) => {
			// Consul does not check whether the key exists, and neither does this command with DISCO_COMPAT=1.
			const isThere = isCompatible(io) || values.cas === true || (await exists(client, key, values.recurse === true));
			const deleted = await client.kv.delete(key, {
				...(values.recurse === true ? { recurse: true } : {}),
				...(values.cas === true ? { cas: index } : {}),
				note: values.note,
			});
			if (!deleted) {
				io.stderr(`Error: ${key} was not removed: its ModifyIndex is not ${index}\n`);
				return 1;
			}
			if (!isThere) {
				io.stdout(
					`Nothing to remove: no key ${values.recurse === true ? "begins with " : ""}${key}${values.recurse === true ? "" : " exists"}\n`,
				);
				return 0;
			}
			io.stdout(values.recurse === true ? `Removed everything below: ${key}\n` : `Removed: ${key}\n`);
			return 0;
		});
	},
});

async function exists(client: Client, key: string, isPrefix: boolean): Promise<boolean> {
	if (isPrefix) return (await client.kv.keys(key, { separator: "/" })).value.length > 0;
	return (await client.kv.get(key)).value !== undefined;
}

function invalid(text: string): DiscoError {
	return new DiscoError("ARGUMENT_INVALID", text);
}
