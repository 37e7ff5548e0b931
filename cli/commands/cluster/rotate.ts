import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { replaceGossipKey } from "./replace-gossip-key.ts";

export const rotateGossip = simpleCommand({
	usage: "[options]",
	about: `Replace the key that encrypts gossip. The old key is removed when every agent uses the new one. Offline agents get the new key from a
server when they start again.`,
	flags: {
		"by-gossip": { kind: "bool", usage: "Send the key by gossip, for agents that cannot fetch it from a server" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const byGossip = values["by-gossip"] === true;
		const gossipNotice = await withClient(values, io, (client) => replaceGossipKey(client, { byGossip }));
		if (gossipNotice !== undefined)
			io.stderr(
				`${gossipNotice} A removed agent that is still running may know the new key: stop that agent, then run this command again.\n`,
			);
		io.stdout("Every agent uses the new key.\n");
		return 0;
	},
});
