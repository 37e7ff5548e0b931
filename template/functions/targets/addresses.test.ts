import { expect, test } from "vitest";
import { findNameProblem } from "../../dependencies/service.ts";
import { validateEndpoint } from "./addresses.ts";

test.each([
	["host", "", "no address"],
	["host", "fe80::1%eth0", "zone ID"],
	["ip", "a.test", "not an IP address"],
])("the %s %j is not written into a proxy's file", (kind, host, reason) => {
	expect(validateEndpoint(kind as never, host, 80)).toEqual({ problem: expect.stringContaining(reason) });
});

test.each(["..", "a".repeat(1_001)])("the service name %# is not put into a URL", (name) => {
	expect(findNameProblem(name)).toBeDefined();
});
