import { expect, it } from "vitest";
import { startEmbeddedAgent } from "../test/support/embedded-agent.ts";
import { withdrawContainers } from "./withdraw.ts";

it("makes this machine's containers critical, and no other service", async () => {
	const { client } = await startEmbeddedAgent();
	for (const ID of ["n1:web:80", "n10:web:80", "by-hand"]) await client.agent.registerService({ ID, Name: "web" });

	await withdrawContainers(client, "n1");
	expect(Object.values(await client.agent.checks())).toMatchObject([{ ServiceID: "n1:web:80", Status: "critical" }]);
});
