import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { forceFlags, guardQuorum } from "./quorum-guard.ts";

export const leave = simpleCommand({
	usage: "[options]",
	about: `Make the agent leave its pool and stop. The other agents remove its node and its services from the catalog. To restart an agent, stop it
instead (systemctl restart, or SIGTERM).`,
	examples: ["disco leave"],
	flags: { ...forceFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		await withClient(values, io, async (client) => {
			const { NodeID, Server } = (await client.agent.self()).Config;
			if (Server) await guardQuorum(client, ({ id }) => id === NodeID, { io, force: values.force });
			await client.agent.leave();
		});

		io.stdout("The agent is leaving its pool and shutting down\n");
		return 0;
	},
});
