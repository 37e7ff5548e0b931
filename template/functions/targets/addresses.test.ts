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

test.each([
	["2001:db8:1:2:3:4:5::", "2001:db8:1:2:3:4:5:0"],
	["::2:3:4:5:6:7:8", "0:2:3:4:5:6:7:8"],
	["FD00:0:0:0:0:0:0:0001", "fd00::1"],
	...["fd00::1", "::1:1", "::ffff:10.0.0.1", "10.0.0.1", "Db.test"].map((usual) => [usual, usual]),
])("the address %s is written as %s", (given, host) => {
	expect(validateEndpoint("host", given, 80)).toEqual({ host, port: 80 });
});

test.each(["..", "a".repeat(1_001)])("the service name %# is not put into a URL", (name) => {
	expect(findNameProblem(name)).toBeDefined();
});
