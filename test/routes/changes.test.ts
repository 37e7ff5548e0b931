import { describe } from "vitest";
import { haproxyPrograms } from "../support/balancer.ts";
import { consulProgram } from "../support/dev-agents.ts";
import { testChanges } from "./changes.ts";

// This file uses the newest HAProxy and the real Consul, because options.test.ts covers the oldest HAProxy and disco.
describe.each(haproxyPrograms().slice(-1))("routes that change, %s with Consul", (program) => {
	testChanges(program, [consulProgram()]);
});
