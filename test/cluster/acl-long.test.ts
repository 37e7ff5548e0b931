import { describe, it } from "vitest";
import { expectLookup, expectReplication } from "./acl.ts";

describe("tokens and their permissions", () => {
	it.each([
		["disco", "consul"],
		["consul", "disco"],
	] as const)("of a primary datacenter of %s are copied to one of %s", expectReplication);

	it.each(["consul"] as const)(
		"of a primary datacenter of %s are looked up there if they are not copied",
		expectLookup,
	);
});
