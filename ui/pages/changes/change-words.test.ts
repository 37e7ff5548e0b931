import { afterAll, expect, test, vi } from "vitest";
import type { TimelineEntry } from "../../../protocol/api/index.ts";
import { stubBrowser } from "../../testing/fake-browser.ts";

stubBrowser();
afterAll(() => vi.unstubAllGlobals());
const { describeAuthor, describeChange } = await import("./change-words.ts");

const entry = (fields: Partial<TimelineEntry>): TimelineEntry => ({
	...{ ID: "1.0", Time: "2030-01-01T00:00:00.000Z", Kind: "service", Node: "n1", Before: ":80" },
	...fields,
});

test.each([
	[{ Author: "Ann", After: ":81" }, "with the token of Ann"],
	[{ Author: "Ann" }, ""],
	[{ Kind: "key", Author: "Ann", Note: "why" }, "by Ann: “why”"],
	[{ Kind: "check", Author: "Ann" }, ""],
	[{}, ""],
] as const)("the change %j is attributed as %j", (fields, text) => {
	expect(describeAuthor(entry(fields))).toBe(text);
});

test("a removal from a failed node is a loss only if nobody has asked for it", () => {
	const Checks = { serfHealth: "critical" };
	expect(describeChange([entry({ Checks })])).toBe("Lost with n1");
	expect(describeChange([entry({ Checks, Author: "Ann" })])).toBe("Deregistered");
	expect(describeChange([entry({ Checks, IsDeregistered: true })])).toBe("Deregistered");
});
