import { expect, it } from "vitest";
import { DiscoError } from "../../../../lib/errors.ts";
import { compilePermissions, UseLog } from "../../policy/index.ts";
import { observeServerPermissions } from "./observed-permissions.ts";

it("gives unknown tokens anonymous permissions while denials are only counted", async () => {
	const anonymous = {
		accessorId: "anonymous",
		permissions: compilePermissions([], "deny"),
		expiresMs: 0,
		generation: 0,
	};
	const source = {
		getPermissions(secret: string) {
			if (secret !== "") throw new DiscoError("ACL_NOT_FOUND", "ACL not found");
			return anonymous;
		},
		isCurrent: (found: unknown) => found === anonymous,
		whenChanged: () => () => undefined,
	};
	const uses = new UseLog();
	const counted = observeServerPermissions(source, uses, true);
	const found = await counted.getPermissions("unknown");

	expect(found.permissions.allows({ resource: "key", access: "read" }, "a")).toBe(true);
	expect(uses.list()).toMatchObject([{ accessorId: "anonymous", uses: [{ permission: "key:read", names: ["a"] }] }]);
	expect([counted.isCurrent(found), counted.countsOnly]).toEqual([true, true]);

	const observed = observeServerPermissions(source, uses);
	expect(() => observed.getPermissions("unknown")).toThrow("ACL not found");
	expect(observed.countsOnly).toBe(false);
});
