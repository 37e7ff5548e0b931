import { describe } from "vitest";
import { testSimulatedDocker } from "./registrator-simulated.ts";
import { testBurst, useRegistrator } from "./registrator-steps.ts";
import { testedAgents } from "./registrator-world.ts";

describe.each(testedAgents)("disco-registrator with $name", (agent) => {
	useRegistrator(agent);
	testBurst(agent, 50);
});

describe.each(testedAgents)("disco-registrator with $name and a simulated Docker", (agent) => {
	testSimulatedDocker(agent, 500);
});
