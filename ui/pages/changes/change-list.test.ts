import { expect, test } from "vitest";
import type { TimelineEntry } from "../../../protocol/api/index.ts";
import { groupChanges, withNewest, withOlder } from "./change-list.ts";

const entry = (id: number, fields: Partial<TimelineEntry> = {}): TimelineEntry => ({
	ID: `${id}.0`,
	Time: new Date(id * 1000).toISOString(),
	Kind: "key",
	Key: `k${id}`,
	...fields,
});
const entries = (...ids: number[]) => ids.map((id) => entry(id));
const idsOf = (list: { readonly entries: readonly TimelineEntry[] }) => list.entries.map(({ ID: id }) => Number(id));

test("older changes stay when new ones arrive", () => {
	const first = withNewest(undefined, { Entries: entries(9, 8), Next: "8.0" });
	const both = withOlder(first, { Entries: entries(7, 6), Next: "6.0" });
	const later = withNewest(both, { Entries: entries(10, 9), Next: "9.0" });
	expect(idsOf(later)).toEqual([10, 9, 8, 7, 6]);
	expect(later.next).toBe("6.0");
	expect(idsOf(withNewest(later, { Entries: entries(30, 29), Next: "29.0" }))).toEqual([30, 29]);
	expect(idsOf(withNewest(later, { Entries: entries(11) }))).toEqual([11]);
});

test("instances that fail in the same minute are one group", () => {
	const check = { Kind: "check", ServiceName: "web", Before: "passing", After: "critical" } as const;
	const changes = [entry(62, { ...check, ServiceID: "web-3" }), entry(61), entry(60, { ...check, ServiceID: "web-9" })];
	expect(groupChanges([...changes, entry(59, check)]).map((group) => group.map(({ ID: id }) => Number(id)))).toEqual([
		[62, 60],
		[61],
		[59],
	]);
});

const failure = (id: number, ServiceID: string, cause: string) =>
	entry(id, {
		...{ Kind: "check", ServiceName: "web", ServiceID, Before: "passing", After: "critical" },
		Output: `HTTP GET http://${ServiceID}/: ${cause}`,
	});
const recovery = (id: number, ServiceID: string) =>
	entry(id, { Kind: "check", ServiceName: "web", ServiceID, Before: "critical", After: "passing" });

test.each([
	["different causes", [failure(3, "a", "500"), failure(2, "b", "503"), failure(1, "c", "500")], [[3, 1], [2]]],
	[
		"repeated failures",
		[recovery(4, "a"), failure(3, "a", "500"), recovery(2, "a"), failure(1, "a", "500")],
		[[4], [3], [2], [1]],
	],
	["a recovery in between", [failure(3, "a", "500"), recovery(2, "b"), failure(1, "b", "500")], [[3], [2], [1]]],
])("a group does not hide %s", (_, changes, expected) => {
	expect(groupChanges(changes).map((group) => idsOf({ entries: group }))).toEqual(expected);
});
