// The decisions without a server. `restrictions.test.ts` shows that a server applies them.
import { expect, test } from "vitest";
import type { HttpConfig } from "./options.ts";
import { createRestrictions } from "./restrictions.ts";

const restrictions = (config: Partial<HttpConfig>) => createRestrictions(config as HttpConfig);
const strict = restrictions({ blockEndpoints: ["/v1/acl", "/v1/kv/secret"], allowWriteFrom: ["10.0.0.0/8"] });

test("a path is blocked by its beginning", () => {
	expect(["/v1/kv/secrets", "/v1/kv/a/v1/acl"].map((path) => strict.checkPath(path)?.status)).toEqual([403, undefined]);
});

test.each([
	["10.0.0.1", undefined, undefined],
	["", undefined, undefined],
	["192.0.2.1", undefined, 403],
	["10.0.0.1", "10.0.0.2", undefined],
	["10.0.0.1", "192.0.2.1", 403],
	["192.0.2.1", "10.0.0.2", 403],
])("a write from %j for the visitor %s gets %s", (address, visitor, status) => {
	expect([strict.restrictsWrites, strict.checkWrite(address, visitor)?.status]).toEqual([true, status]);
});

test("nothing is restricted by default", () => {
	const open = restrictions({});
	expect([open.checkPath("/v1/acl"), open.checkWrite("192.0.2.1")]).toEqual([undefined, undefined]);
});
