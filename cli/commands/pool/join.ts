import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { messageWithAdvice } from "../../output/error-advice.ts";

export const join = simpleCommand({
	usage: "[options] ADDRESS ...",
	about:
		"Make the agent join the pool of the agents at these addresses. The exit code is 1 if joining any of them fails.",
	examples: ["disco join 10.0.0.7"],
	flags: { wan: { kind: "bool", usage: "Join the servers of another datacenter" }, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 1, Number.POSITIVE_INFINITY, "the ADDRESS of an agent");

		return withClient(values, io, async (client) => {
			let joined = 0;
			for (const address of rest) {
				try {
					await client.agent.join(address, { wan: values.wan === true });
					joined++;
				} catch (error) {
					io.stderr(`Error: failed to join ${address}: ${messageWithAdvice(error)}\n`);
				}
			}

			if (joined > 0) io.stdout(`Joined the pool by contacting ${joined} ${joined === 1 ? "node" : "nodes"}\n`);
			return joined === rest.length ? 0 : 1;
		});
	},
});
