import { expect, test } from "vitest";
import { EnrollmentTable } from "./enrollment-table.ts";

const admission = (nodeId: string, node: string, isRemoved = false) => ({ nodeId, node, isRemoved });
const admit = (nodeId: string, node: string, usedToken = "") => ({
	kind: "admit",
	admission: admission(nodeId, node),
	usedToken,
});

// The leader has checked all this before, but two requests can pass its checks at the same time.
test.each([
	["a second CA", { kind: "create", content: {} }, false],
	["a change to the current record", { kind: "set", index: 1, content: { signer: {} } }, true],
	["a change to an outdated record", { kind: "set", index: 9, content: {} }, false],
	["an agent with a token", admit("c", "n3", "fresh"), true],
	["an agent with a used token", admit("c", "n3", "once"), false],
	["an agent with a revoked token", admit("c", "n3", "revoked"), false],
	["an agent with another one's name", admit("c", "n1", "fresh"), false],
	["an agent with a removed one's name", admit("c", "n2"), true],
	["a renewal", admit("a", "n1"), true],
	["a removed agent's renewal", admit("b", "n2"), false],
	["an update of a forgotten agent", { kind: "update", admission: admission("c", "n3") }, false],
])("applies %s: %j", (_, change, isApplied) => {
	const table = new EnrollmentTable({ changed() {} } as never);
	for (const each of [
		{ kind: "create", content: {} },
		...["once", "fresh"].map((id) => ({ kind: "token-set", token: { id, usesLeft: 1 } })),
		admit("a", "n1", "once"),
		admit("b", "n2"),
		{ kind: "update", admission: admission("b", "n2", true) },
	])
		table.apply(1, each as never);
	const before = JSON.stringify(table.snapshot());

	expect(table.apply(2, change as never)).toBe(isApplied);
	if (!isApplied) expect(JSON.stringify(table.snapshot())).toBe(before);
});
