import { expect, test } from "vitest";
import { readServerRows } from "./server-rows.ts";

test.each([
	[0, false],
	[1, true],
	[8, false],
	[9, true],
])("a server in the administrative state %d is disabled: %s", async (state, isDisabled) => {
	const reply = `1\n3 route_1 1 a 10.0.0.2 2 ${state} ${"0 ".repeat(11)}80 -\n`;
	const { rows, bytes } = await readServerRows(async () => reply);

	expect(rows).toContainEqual({ backend: "route_1", server: "a", endpoint: "10.0.0.2:80", isDisabled });
	expect(bytes).toBe(reply.length);
});

test.each(["", "Permission denied\n", "2\n", "11\n"])("the reply %j does not count as an empty list", async (reply) => {
	await expect(readServerRows(async () => reply)).rejects.toMatchObject({ code: "HAPROXY_REFUSED" });
});
