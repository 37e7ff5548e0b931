import { expect, test } from "vitest";
import { DiscoError } from "../../../../lib/errors.ts";
import { guardRead } from "./guard-read.ts";
import { permissionsOrAnonymous } from "./observed-permissions.ts";
import type { Requester } from "./requester.ts";

test.each([false, true])("a read is filtered with the permissions at its end (late lookup: %s)", async (isLate) => {
	let current = { accessorId: "before", permissions: {} };
	const read = guardRead({
		method: async () => {
			if (current.accessorId === "before") current = { accessorId: "after", permissions: {} };
		},
		rule: { redact: (requester: Requester) => requester.accessorId },
		permissions: {
			getPermissions: () => (isLate ? Promise.resolve(current) : current),
			isCurrent: (found: unknown) => found === current,
		},
		deps: {},
		withoutWait: {},
	} as never);

	expect(await read({ token: "t", minIndex: 0 })).toBe("after");
});

test("only an unknown token falls back to the anonymous one", () => {
	const failingWith = (code: "ACL_NOT_FOUND" | "NO_LEADER") => ({
		getPermissions(secret: string) {
			if (secret !== "") throw new DiscoError(code, code);
			return "anonymous";
		},
	});

	expect(permissionsOrAnonymous(failingWith("ACL_NOT_FOUND"), "t")).toBe("anonymous");
	expect(() => permissionsOrAnonymous(failingWith("NO_LEADER"), "t")).toThrow("NO_LEADER");
});
