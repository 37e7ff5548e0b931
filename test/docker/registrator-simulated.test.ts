import { describe } from "vitest";
import { testSimulatedDocker } from "./registrator-simulated.ts";
import { testedAgents } from "./registrator-world.ts";

describe.each(testedAgents)("disco-registrator with $name and a simulated Docker", (agent) => {
	testSimulatedDocker(agent, 150);
});
