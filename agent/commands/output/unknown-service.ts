import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";

const idsMax = 5;

/** Returns the error for an unknown ID. It lists IDs, because users often know only the name of a service. */
export async function unknownService(client: Client, id: string): Promise<DiscoError> {
	const registered = Object.values(await client.agent.services());
	const named = registered.filter(({ Service }) => Service === id);
	const ids = (named.length > 0 ? named : registered).map(({ ID }) => ID);
	const shown = `${ids.slice(0, idsMax).join(", ")}${ids.length > idsMax ? " ..." : ""}`;
	const next =
		named.length > 0
			? `service ${id} is registered here as ${shown}`
			: `services belong to the agent where they were registered${ids.length === 0 ? "" : `; this one has ${shown}`}`;
	return new DiscoError(
		"SERVICE_UNKNOWN",
		`this agent has no service with the ID ${JSON.stringify(id)} (404); ${next}`,
	);
}
