import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";

export const raftTransferLeader = simpleCommand({
	usage: "[options]",
	about: "Make another server the leader, for example before you stop the current one.",
	examples: [
		"disco operator raft transfer-leader",
		"disco operator raft transfer-leader -id 3c1f2c5e-1c1a-4d0e-8f3a-6b9f6b1f0d57",
	],
	flags: {
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		id: { kind: "string", usage: "ID of the new leader (default: the server with the most up-to-date log)" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		const { id } = values;
		await withClient(values, io, (client) =>
			client.call({ method: "POST", path: "/v1/operator/raft/transfer-leader", query: { id } }),
		);
		io.stdout("Success\n");
		return 0;
	},
});
