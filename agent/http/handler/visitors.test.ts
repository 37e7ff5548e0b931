import { expect, test } from "vitest";
import { outsideHeader } from "../../../protocol/routes/web-ui.ts";
import { anonymousToken } from "../../security/policy/index.ts";
import { isLocalCaller } from "./local-caller.ts";
import type { HttpServerOptions } from "./options.ts";
import { checkVisitor, visitorAddress } from "./visitors.ts";

test.each([
	["203.0.113.5", "203.0.113.5"],
	["::ffff:203.0.113.5", "203.0.113.5"],
	["2001:db8::ffff:1", "2001:db8::ffff:1"],
	["127.0.0.1", "0.0.0.0"],
	["::1", "0.0.0.0"],
	["no address", "0.0.0.0"],
	[undefined, "0.0.0.0"],
])("a visitor from %s counts as %s, and never as local", (sent, address) => {
	expect(visitorAddress({ [outsideHeader]: "1", "x-real-ip": sent })).toBe(address);
	expect(visitorAddress({ "x-real-ip": sent })).toBeUndefined();
});

test.each([
	["", 403],
	[anonymousToken.accessorId, 403],
	["other", undefined],
])("a visitor needs access control and a token of their own: %j", async (token, status) => {
	const permissions = { getPermissions: (accessorId: string) => ({ accessorId }) };
	expect((await checkVisitor(token, { permissions } as unknown as HttpServerOptions))?.status).toBe(status);
	expect((await checkVisitor(token, {} as HttpServerOptions))?.status).toBe(403);
});

test.each([
	["loopback", "127.0.0.1", {}, true],
	["a Unix socket", "", {}, true],
	["an address of this machine", "10.0.0.1", {}, true],
	["another machine", "10.0.0.2", {}, false],
	["a proxy on this machine", "127.0.0.1", { "x-forwarded-for": "203.0.113.5" }, false],
	["the balancer", "127.0.0.1", { [outsideHeader]: "1" }, false],
])("only a program on this machine is a local caller: %s", (_, address, headers, isLocal) => {
	const request = { connectionAddress: () => address, headers };
	expect(isLocalCaller(request, (each) => each === "10.0.0.1")).toBe(isLocal);
	expect(isLocalCaller(request)).toBe(isLocal && address !== "10.0.0.1");
});
