import { expect, test } from "vitest";
import { type HostRecords, markPrefix, type StoredRecord } from "../dns/host-records.ts";
import type { RecordNeed } from "./names.ts";
import { planHost } from "./plan.ts";

const name = "a.org";
const ledger = { Owner: "we", Addresses: ["new"], Known: ["old", "new"] };

/** `#NAME` is a cluster's marker, `'TEXT` another TXT record, `>HOST` a CNAME, and `ADDRESS*` a proxied address. */
function recordOf(word: string): StoredRecord {
	const type = /^[#']/.test(word) ? "TXT" : word.startsWith(">") ? "CNAME" : "A";
	return { name, type, value: word.replace("#", markPrefix).replace("*", ""), isProxied: word.endsWith("*") };
}

/** Lists the records to remove (`-`), to add (`+`) and that are in the way (`!`), and whether the host is then ours. */
function plan(present: string, need: RecordNeed, adopts: boolean, fields: Partial<HostRecords> = {}): string {
	const records = present.split(" ").filter(Boolean).map(recordOf);
	const host = { name, records, exists: records.length > 0, obstacle: undefined, ...fields };
	const { remove, add, foreign, isOurs } = planHost(host, { need, adopts }, ledger);

	const steps = Object.entries({ "-": remove, "+": add, "!": foreign }).flatMap(([sign, list]) =>
		list.map(({ value }) => sign + value.replace(markPrefix, "#")),
	);
	return [...steps, ...(isOurs ? ["ours"] : [])].join(" ");
}

test.each([
	["", "+#we +new ours"],
	["#we new", "ours"],
	["#we", "+new ours"],
	["#we old", "-old +new ours"],
	["'note", "+#we +new ours"],
	["old", "!old"],
	["new", "!new"],
	[">b.org", "!>b.org"],
	["#they", "!#they"],
	["#they old", "!#they !old"],
	["#well old", "!#well !old"],
	["#we other", "!other ours"],
	["#we old other", "-old +new !other ours"],
])("a host with a route and the records %j changes only in our own records", (present, expected) => {
	expect(plan(present, "own-records", false)).toBe(expected);
});

test.each([
	["#they other 'note", "-#they -other +#we +new ours"],
	["#we old >b.org", "->b.org -old +new ours"],
])("adopting a host with the records %j replaces foreign addresses and markers", (present, expected) => {
	expect(plan(present, "own-records", true)).toBe(expected);
});

test.each([
	["#we new old", "-#we -new -old"],
	["#we new other 'note", "-#we -new"],
	["#we new other*", "-#we -new"],
	["new", ""],
	["#they new", ""],
])("a host without a route and with the records %j loses only our own records", (present, expected) => {
	expect([plan(present, "no-route", false), plan(present, "no-route", true)]).toEqual([expected, expected]);
});

test.each([
	["#we new*", "ours"],
	["#we old*", "-old +new ours"],
])("the proxied records %j outlast their route, so that the addresses stay hidden", (present, expected) => {
	expect(plan(present, "no-route", false)).toBe(expected);
});

test.each([
	[false, ""],
	[true, "+#we +new ours"],
])("a host under a wildcard needs records only if its name exists: %s", (exists, expected) => {
	expect(plan("", "covered-by-wildcard", false, { exists })).toBe(expected);
});

test.each<RecordNeed>(["own-records", "covered-by-wildcard", "no-route"])(
	"a host in another zone is never changed: %s",
	(need) => {
		expect(plan("#we old other", need, true, { obstacle: "delegated" })).toBe("ours");
	},
);

test("the marker has a name of its own, and each address has the type of its family", () => {
	const host = { name, records: [], exists: false, obstacle: undefined };
	const Addresses = ["203.0.113.1", "2001:db8::1"];

	expect(planHost(host, { need: "own-records", adopts: false }, { ...ledger, Addresses }).add).toEqual([
		{ name: "_disco.a.org", type: "TXT", value: "heritage=disco,owner=we" },
		{ name, type: "A", value: "203.0.113.1" },
		{ name, type: "AAAA", value: "2001:db8::1" },
	]);
});
