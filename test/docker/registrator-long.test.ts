import { describe } from "vitest";
import { testBurst, useRegistrator } from "./registrator-steps.ts";
import { testedAgents } from "./registrator-world.ts";

describe.each(testedAgents)("disco-registrator with $name", (agent) => {
	useRegistrator(agent);
	testBurst(agent, 50);
});
