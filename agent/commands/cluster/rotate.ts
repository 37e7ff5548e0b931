import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { replaceGossipKey, sentByGossip } from "./replace-gossip-key.ts";

export const rotateGossip = simpleCommand({
	usage: "[options]",
	about: `Replace the key that encrypts gossip. The old key is removed when every agent uses the new one. Agents that are off get the new key from a
server when they start again.`,
	flags: clientFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const way = await withClient(values, io, replaceGossipKey);
		if (way !== "secret")
			io.stderr(
				`${sentByGossip(way)} An agent that was removed but still runs may know it: stop it, and run this again.\n`,
			);
		io.stdout("Every agent uses the new key.\n");
		return 0;
	},
});
