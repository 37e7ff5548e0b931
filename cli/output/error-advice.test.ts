import { expect, it } from "vitest";
import { statusError } from "../../client/errors.ts";
import { messageWithAdvice } from "./error-advice.ts";

// The errors come from the client, so that these tests fail if its wording no longer matches the advice.
const advise = (status: number, path: string, body: string) =>
	messageWithAdvice(statusError("127.0.0.1:8500", "PUT", path, { status, body: Buffer.from(body) }));
const denial = (accessor: string) =>
	`Permission denied: token with AccessorID '${accessor}' lacks permission 'key:write'`;

it("explains a rejected key only if it has a control character", () => {
	expect(advise(400, "/v1/kv/a%0Ab", "")).toContain("control characters");
	expect(advise(400, "/v1/kv/a%20b", "")).not.toContain("control characters");
});

it("adds general advice to a denial only if the client has none", () => {
	expect(advise(403, "/v1/kv/a", "Permission denied")).toContain("pass a token");
	expect(advise(403, "/v1/kv/a", denial("00000000-0000-0000-0000-000000000002"))).not.toContain("pass a token");
	expect(advise(403, "/v1/kv/a", denial("1234"))).toContain("disco login -server");
});
