import { describe } from "vitest";
import { routeHaproxies } from "../support/balancer.ts";
import { discoWords } from "../support/dev-agents.ts";
import { testChanges } from "./changes.ts";

describe.each(routeHaproxies())("routes that change, %s with disco", (program) => {
	testChanges(program, discoWords);
});
