import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";

export const event = simpleCommand({
	usage: "[options] [PAYLOAD]",
	about: `Send an event to the agents of the datacenter. Agents that watch for it run their handlers.

  disco event -name=deploy 1.2.3`,
	flags: {
		name: { kind: "string", usage: "Name of the event; required" },
		node: { kind: "string", usage: "Send only to nodes whose name matches this pattern", placeholder: "regex" },
		service: {
			kind: "string",
			usage: "Send only to nodes with a service whose name matches this pattern",
			placeholder: "regex",
		},
		tag: {
			kind: "string",
			usage: "Send only to nodes where the service from -service has a tag that matches this pattern",
			placeholder: "regex",
		},
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 1, "at most one PAYLOAD");
		const { name = "", node, service, tag } = values;
		if (name === "") throw new DiscoError("ARGUMENT_INVALID", "-name is missing; specify the event's name");
		validateNodeFilters({ node, service, tag });

		const [payload] = rest;
		const sent = await withClient(values, io, (client) =>
			client.event.fire(name, {
				payload,
				node,
				service,
				tag,
			}),
		);

		io.stdout(`Event ID: ${sent.ID}\n`);
		return 0;
	},
});

/** Validates the regular expressions that select the nodes. Fails with `FLAG_VALUE_INVALID` or `ARGUMENT_INVALID`. */
export function validateNodeFilters(filters: {
	readonly node: string | undefined;
	readonly service: string | undefined;
	readonly tag: string | undefined;
}): void {
	for (const [flag, text] of Object.entries(filters)) {
		try {
			if (text !== undefined) new RegExp(text);
		} catch (error) {
			throw new DiscoError(
				"FLAG_VALUE_INVALID",
				`option -${flag}: "${text}" is not a regular expression (${errorMessage(error)})`,
			);
		}
	}

	if (filters.tag !== undefined && filters.service === undefined) {
		throw new DiscoError("ARGUMENT_INVALID", "-tag needs -service, because it matches that service's tags");
	}
}
