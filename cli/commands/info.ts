import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../output/format.ts";

export const info = simpleCommand({
	usage: "[options]",
	about: "Print the agent's runtime statistics: checks, Raft, gossip and memory.",
	examples: ["disco info", "disco info -format json | jq .runtime"],
	flags: { ...formatFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);

		const self = await withClient(values, io, (client) => client.agent.self());
		if (json) {
			io.stdout(jsonText(self.Stats ?? {}));
			return 0;
		}

		for (const [section, stats] of sortedEntries(self.Stats ?? {})) {
			io.stdout(`${section}:\n`);
			for (const [name, value] of sortedEntries(stats)) io.stdout(`\t${name} = ${value}\n`);
		}
		return 0;
	},
});

function sortedEntries<Value>(map: Readonly<Record<string, Value>>): [string, Value][] {
	return Object.entries(map).sort(([a], [b]) => (a < b ? -1 : 1));
}
