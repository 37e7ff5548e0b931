import type { Coordinate } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nearest } from "../../../lib/text/nearest.ts";
import { roundTripSeconds } from "../../../protocol/api/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { named } from "../../input/hidden-entries.ts";

export const rtt = simpleCommand({
	usage: "[options] NODE [NODE]",
	about: "Estimate the round trip time between two nodes. The second node defaults to the agent's own.",
	examples: ["disco rtt node-1 node-2"],
	flags: {
		wan: { kind: "bool", usage: "Use WAN coordinates; specify each server as NODE.DATACENTER" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 2, "one or two NODEs");

		return withClient(values, io, async (client, _read, hidden) => {
			const [first = "", secondArgument] = rest;

			const coordinates = new Map<string, Coordinate>();
			let ownNode: string;
			if (values.wan === true) {
				const { NodeName, Datacenter } = (await client.agent.self()).Config;
				ownNode = `${NodeName}.${Datacenter}`;
				for (const each of await client.coordinate.datacenters()) {
					for (const { Node, Coord } of each.Coordinates ?? []) coordinates.set(`${Node}.${each.Datacenter}`, Coord);
				}
			} else {
				// The agent's node name is only needed as the default for the second node.
				ownNode = secondArgument === undefined ? (await client.agent.self()).Config.NodeName : "";
				const listed = await client.coordinate.nodes();
				for (const { Node, Coord } of listed.value) coordinates.set(Node, Coord);

				const missing = [first, secondArgument ?? ownNode].find((node) => !coordinates.has(node));
				if (missing !== undefined) await hidden.refuse(listed, named("node", missing));
			}

			const second = secondArgument ?? ownNode;
			const from = requireCoordinate(coordinates, first);
			const to = requireCoordinate(coordinates, second);

			const rttMs = roundTripSeconds(from, to) * 1000;
			const network = values.wan === true ? "WAN" : "LAN";
			io.stdout(`Estimated ${first} <-> ${second} rtt: ${rttMs.toFixed(3)} ms (using ${network} coordinates)\n`);
			return 0;
		});
	},
});

/**
 * Returns a node's network coordinate. Fails with `COORDINATE_MISSING`, and suggests a similar name if there is one.
 */
function requireCoordinate(coordinates: ReadonlyMap<string, Coordinate>, node: string): Coordinate {
	const coordinate = coordinates.get(node);
	if (coordinate !== undefined) return coordinate;

	const similarName = nearest(node, coordinates.keys());
	const hint =
		similarName === undefined
			? "a new agent takes a few seconds to compute its coordinate"
			: `did you mean ${similarName}?`;
	throw new DiscoError("COORDINATE_MISSING", `no coordinate is known for node "${node}"; ${hint}`);
}
