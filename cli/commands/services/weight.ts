import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { oneLine } from "../../../lib/terminal/columns.ts";
import { parseWeight, weightMax } from "../../../protocol/catalog/service-meta.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { type FoundInstance, findInstanceByName } from "../../input/find-instance.ts";

export const servicesWeight = simpleCommand({
	usage: "[options] INSTANCE WEIGHT",
	about:
		"Change an instance's share of the requests. The usual weight is 1. A container keeps the new weight until it is removed. INSTANCE is an ID, or CONTAINER@NODE.",
	examples: ["disco services weight m1:api-old:5000 9", "disco services weight api-old@m1 9"],
	flags: clientFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 2, 2, "INSTANCE and WEIGHT");
		const [name = "", text] = rest;
		const weight = parseWeight(text);
		if (weight === undefined) {
			throw new DiscoError(
				"ARGUMENT_INVALID",
				`the weight must be a whole number from 1 to ${weightMax}; to send an instance no requests, use "disco maint"`,
			);
		}

		return withClient(values, io, async (client) => {
			const { node, service } = (await findOwnInstance(client, name)) ?? (await findInstanceByName(client, name));
			if (Object.keys(service.Meta ?? {}).some((key) => /^route(?:_\d+)?_weight$/i.test(key))) {
				throw new DiscoError(
					"ARGUMENT_INVALID",
					oneLine(`${name} has ROUTE_WEIGHT, which the balancer prefers; replace that label with SERVICE_WEIGHT`),
				);
			}

			await client.agents.setWeight(node, service.ID, weight);
			io.stdout(`${oneLine(`${service.ID} has the weight ${weight}`)}\n`);
			return 0;
		});
	},
});

async function findOwnInstance(client: Client, id: string): Promise<FoundInstance | undefined> {
	const service = await client.agent.service(id);
	return service && { node: (await client.agent.self()).Config.NodeName, service };
}
