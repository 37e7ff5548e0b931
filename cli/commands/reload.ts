import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";

export const reload = simpleCommand({
	usage: "[options]",
	about:
		"Reload the agent's configuration files. If a file is invalid, the error is printed and the old configuration stays active.",
	examples: ["disco reload"],
	flags: clientFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		await withClient(values, io, (client) => client.agent.reload());
		io.stdout("The agent has reloaded its configuration\n");
		return 0;
	},
});
