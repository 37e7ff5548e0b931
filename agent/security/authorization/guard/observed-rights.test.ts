import { expect, it } from "vitest";
import { DiscoError } from "../../../../lib/errors.ts";
import { compileRights, UseLog } from "../../policy/index.ts";
import { observeServerRights } from "./observed-rights.ts";

it("gives unknown tokens the rights of requests without one while refusals are only counted", async () => {
	const anonymous = { accessorId: "anonymous", rights: compileRights([], "deny"), expiresMs: 0, generation: 0 };
	const source = {
		rightsOf(secret: string) {
			if (secret !== "") throw new DiscoError("ACL_NOT_FOUND", "ACL not found");
			return anonymous;
		},
		isCurrent: (found: unknown) => found === anonymous,
		whenChanged: () => () => undefined,
	};
	const uses = new UseLog();
	const counted = observeServerRights(source, uses, true);
	const found = await counted.rightsOf("unknown");
	expect(found.rights.allows({ resource: "key", access: "read" }, "a")).toBe(true);
	expect(uses.list()).toMatchObject([{ accessorId: "anonymous", uses: [{ permission: "key:read", names: ["a"] }] }]);
	expect([counted.isCurrent(found), counted.countsOnly]).toEqual([true, true]);
	const observed = observeServerRights(source, uses);
	expect(() => observed.rightsOf("unknown")).toThrow("ACL not found");
	expect(observed.countsOnly).toBe(false);
});
