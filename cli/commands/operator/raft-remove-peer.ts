import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { forceFlags, guardQuorum } from "../pool/quorum-guard.ts";

export const raftRemovePeer = simpleCommand({
	usage: "[options]",
	about: `Remove a server from the Raft configuration. Do this only if it is permanently lost and "disco force-leave" did not remove it. To remove a
running server, use "disco leave".`,
	examples: ["disco operator raft remove-peer -address 10.0.0.7:8300"],
	flags: {
		address: { kind: "string", usage: "Address of the server to remove (IP:PORT)", placeholder: "address" },
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		id: { kind: "string", usage: "ID of the server to remove" },
		...forceFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const { address, id } = values;
		if ((address === undefined) === (id === undefined)) {
			throw new DiscoError("ARGUMENT_INVALID", "specify exactly one of -address and -id");
		}

		await withClient(values, io, async (client) => {
			const isTarget = (server: { readonly id: string; readonly address: string }) =>
				address === undefined ? server.id === id : server.address === address;
			await guardQuorum(client, isTarget, { io, force: values.force, mayBeRemote: values.datacenter !== undefined });
			await client.call({ method: "DELETE", path: "/v1/operator/raft/peer", query: { address, id } });
		});

		io.stdout(`Removed: ${address ?? id}\n`);
		return 0;
	},
});
