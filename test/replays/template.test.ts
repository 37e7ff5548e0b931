import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { eventually } from "../support/programs.ts";
import { freshAgent } from "./support.ts";
import { templateReplay } from "./tools.ts";

it.each([
	["functions", 310],
	["handlebars", 16],
])("the recorded templates (%s) with two datacenters of disco", { timeout: checksTimeoutMs }, async (part, passed) => {
	const agent = await freshAgent();
	await freshAgent(["-datacenter=dc2", `-retry-join-wan=${agent.address.replace(/:\d+$/, "")}`]);
	await eventually(
		"the second datacenter",
		async () => (await agent.client.health.service("consul", { passing: true, datacenter: "dc2" })).value.length > 0,
	);
	await expectChecks({ passed }, templateReplay(part, agent, "--dc2"));
});
