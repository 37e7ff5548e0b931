import { describe, it } from "vitest";
import { expectLeastPrivilege } from "./acl-agent.ts";

describe("a client agent with ACLs", () => {
	it.each([
		["consul", "disco"],
		["disco", "consul"],
	] as const)("with a server of %s, one of %s works with the least rights, and without a server", expectLeastPrivilege);
});
