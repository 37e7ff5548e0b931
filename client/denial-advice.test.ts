import { expect, test } from "vitest";
import { HttpStatusError } from "./errors.ts";

const refused = (accessor: string, rest: string) =>
	`Permission denied: token with AccessorID '${accessor}' lacks permission ${rest}`;
const id = "7090591a-1a9d-441c-a4c6-e5c6953cba50";

test.each([
	[refused(id, "'service:write' on \"web\""), `run: disco acl explain -accessor-id ${id} service:write web`],
	[refused(id, "'key:write' on \"it's\""), `run: disco acl explain -accessor-id ${id} key:write 'it'\\''s'`],
	[refused(id, "'acl:read'"), `run: disco acl explain -accessor-id ${id} acl:read`],
	[refused("00000000-0000-0000-0000-000000000002", "'acl:read'"), "had no token: set CONSUL_HTTP_TOKEN_FILE"],
	["ACL not found", "use another token"],
])("the error for %s says what to do", (text, advice) => {
	expect(new HttpStatusError(403, text, "x").message).toContain(advice);
	expect(new HttpStatusError(500, text, "x").message).toBe(`x: ${text}`);
});

test("other refusals stay as they are", () => {
	expect(new HttpStatusError(403, "Forbidden", "x").message).toBe("x: Forbidden");
});
