import { expect, it } from "vitest";
import { type Client, HttpStatusError } from "../../client/index.ts";
import { DirectAgent } from "./agent.ts";
import type { Maintenance } from "./maintenance.ts";

it.each([
	[400, true],
	[404, false],
])("an agent that responds to an empty standby with %i can follow files: %s", async (status, seesFiles) => {
	const client = {
		catalog: { nodes: async () => ({ value: [] }) },
		agent: {
			self: async () => ({ Config: { NodeName: "m1", NodeID: "1" } }),
			setStandby: () => Promise.reject(Object.assign(Object.create(HttpStatusError.prototype), { status })),
		},
	};
	const agent = new DirectAgent(client as unknown as Client, {} as Maintenance);
	expect(await agent.identify()).toMatchObject({ seesFiles });
});
