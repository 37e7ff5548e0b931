import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

export const catalogDatacenters = simpleCommand({
	usage: "[options]",
	about: "Print the names of the known datacenters, nearest first.",
	examples: ["disco catalog datacenters"],
	flags: { ...formatFlags, ...serverFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);
		return withClient(values, io, async (client) => {
			const names = await client.catalog.datacenters();
			io.stdout(json ? jsonText(names) : names.map((name) => `${name}\n`).join(""));
			return 0;
		});
	},
});
