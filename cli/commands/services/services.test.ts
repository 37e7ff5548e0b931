import { expect, it } from "vitest";
import type { ServiceEntry } from "../../../protocol/api/index.ts";
import { buildServiceRows, servicesCommand } from "../../../status/service-rows.ts";
import { buildCheck } from "./check-flags.ts";
import { listInstances, summarizeService } from "./instances.ts";
import { formatServiceDetails, formatServiceList } from "./text.ts";

function entry(ID: string, Status?: string, Output = "", Tags = ["prod"]): ServiceEntry {
	const Checks = Status === undefined ? [] : [{ CheckID: "c", ServiceID: ID, Status, Output, Notes: "", Name: "" }];
	return {
		Node: { Node: "n1", Address: "10.0.0.1" },
		Service: { ID, Service: "api", Address: "", Port: 80, Tags },
		Checks,
	} as never;
}

const lost = [
	{ ID: "", Name: "s3", Address: "", Removed: new Date(0).toISOString(), Services: ["api", "cron"], Instances: 2 },
];
const api = [
	entry("api-1", "passing"),
	entry("api-2"),
	entry("api-3", "critical", "HTTP GET http://h/: 500 Internal Server Error Output: password=SECRET"),
];
const longest = (text: string) => Math.max(...text.split("\n").map((line) => line.length));

it("lists services worst first, with those of lost servers", () => {
	const rows = buildServiceRows(
		[summarizeService("docs", [entry("d", "passing", "", [])]), summarizeService("api", api)],
		lost,
	);
	const services = rows.map((row) => ({ ...row, routes: row.name === "api" ? ["a.test", "b.test"] : [] }));
	expect(formatServiceList(services, 80)).toBe(`SERVICE  STATE     SERVING  ROUTE      TAGS
cron     DOWN      0        -          -
api      degraded  2/3      a.test +1  prod
docs     healthy   1/1      -          -

3 services: 1 down, 1 degraded, 1 healthy
`);
});

it("lists instances worst first, each with its cause", () => {
	const services = buildServiceRows([summarizeService("api", api)], []).map((row) => ({ ...row, routes: ["a.test"] }));
	const texts = services.map((each) =>
		formatServiceDetails(each, { instances: listInstances(api), lost, width: 80, nowMs: 240_000 }),
	);
	expect(texts.join()).toBe(`api is degraded: 2 of 3 instances serving.

LOST  s3  failed and was removed 4 min ago.

INSTANCE  STATE      NODE  ADDRESS      TAGS
api-3     DOWN       n1    10.0.0.1:80  prod
    500 Internal Server Error password=<hidden> (check c)
api-2     unchecked  n1    10.0.0.1:80  prod
api-1     healthy    n1    10.0.0.1:80  prod

Routes: a.test
`);
});

it("names starting, ejected and unknown instances", () => {
	const fresh = entry("api-2", "critical");
	const entries = [
		entry("api-1", "passing"),
		{ ...fresh, Checks: fresh.Checks.map((each) => ({ ...each, Starting: true })) },
	];
	const ejections = [{ Service: "api", Node: "n1", ID: "api-1", Problem: "ejected: it failed" }];

	expect(buildServiceRows([summarizeService("api", entries)], [])).toMatchObject([{ state: "starting" }]);
	expect(listInstances(entries, { ejections })).toMatchObject([
		{ ID: "api-2", State: "DOWN", Starting: true, Causes: ["no result yet (check c)"] },
		{ ID: "api-1", State: "ejected", Causes: ["ejected: it failed"] },
	]);
	expect(listInstances(entries, { isStale: true }).map(({ State }) => State)).toEqual(["unknown", "unknown"]);
});

it("fits long names into 80 columns, keeps their ends, and escapes line breaks", () => {
	const name = `${"x".repeat(90)}\nend`;
	const entries = [entry(name, "passing", "", ["t".repeat(90)])];
	const services = buildServiceRows([summarizeService(name, entries)], []).map((row) => ({ ...row, routes: [] }));
	const instances = listInstances(entries);
	const one = services.map((each) =>
		formatServiceDetails({ ...each, name: "a" }, { instances, lost: [], width: 80, nowMs: 0 }),
	);
	for (const text of [formatServiceList(services, 80), ...one]) {
		expect(longest(text)).toBe(80);
		expect(text).toMatch(/^…x+\\nend {2}healthy/m);
	}
});

it("writes a command for every name of a service", () => {
	expect(["api", "list", "-a", "a b"].map(servicesCommand)).toEqual([
		"disco services api",
		"disco services -- list",
		"disco services -- -a",
		"disco services 'a b'",
	]);
});

const check = (values: Parameters<typeof buildCheck>[0]) => buildCheck(values, async () => "::1");

it.each([
	[{}, undefined],
	[
		{ "check-http": "/up", port: 80 },
		{ HTTP: "http://[::1]:80/up", Interval: "10s" },
	],
	[
		{ "check-http": "https://h/up", "check-timeout": 500 },
		{ HTTP: "https://h/up", Interval: "10s", Timeout: "500ms" },
	],
	[
		{ "check-tcp": "5432", "check-interval": 1_000 },
		{ TCP: "[::1]:5432", Interval: "1s" },
	],
	[{ "check-tcp": "db:5432" }, { TCP: "db:5432", Interval: "10s" }],
])("makes a check from %j", async (values, expected) => {
	expect(await check(values)).toEqual(expected);
});

it.each([
	[{ "check-http": "" }, "expected a path"],
	[{ "check-http": "localhost:80/up" }, "expected a path"],
	[{ "check-http": "/up" }, "needs -port"],
	[{ "check-tcp": "" }, "expected a port"],
	[{ "check-tcp": "h:70000" }, "expected a port"],
	[{ "check-tcp": "1", "check-http": "/" }, "either"],
	[{ "check-interval": 1 }, "needs -check-http"],
	[{ "check-tcp": "1", "check-interval": 0 }, "greater than 0"],
])("refuses %j", async (values, message) => {
	await expect(check(values)).rejects.toThrow(message);
});

it("says which files use each instance, or why they leave it out", () => {
	const file = (Destination: string, use: object, fields: object = {}) => ({
		...{ Destination, State: "rendered", Uses: [{ Kind: "service", Name: "API", ...use }], LeftOut: [] },
		...fields,
	});
	const Files = [
		file("a.cfg", {}),
		file("any.cfg", { Statuses: "any" }),
		file("tag.cfg", { Tag: "v2" }),
		file("strict.cfg", {}, { LeftOut: [{ Node: "n1", ID: "api-1", Reason: "its port is 0" }] }),
		file("behind.cfg", {}, { State: "failed" }),
		file("other.cfg", { Name: "web" }),
	];
	const tools = [
		{ Host: "m1", Files },
		{ Host: "balancer", Files, Routes: [] },
	] as never;
	const entries = [entry("api-1", "passing"), entry("api-3", "critical", "refused")];
	const [service] = buildServiceRows([summarizeService("api", entries)], []).map((row) => ({ ...row, routes: [] }));

	const instances = listInstances(entries, { tools });
	expect(formatServiceDetails(service as never, { instances, lost: [], width: 100, nowMs: 0 })).toContain(`
api-3     DOWN     n1    10.0.0.1:80  prod
    refused (check c)
    left out of a.cfg on m1, strict.cfg on m1: the file takes only passing instances
    used by any.cfg on m1
    left out of tag.cfg on m1: it lacks the tag v2
    perhaps used by behind.cfg on m1: the file is not up to date
api-1     healthy  n1    10.0.0.1:80  prod
    used by a.cfg on m1, any.cfg on m1
    left out of tag.cfg on m1: it lacks the tag v2
    left out of strict.cfg on m1: its port is 0
`);
});

it.each(["passing", "passing,warning"])(
	"says that only its own machine's files use an unpublished container (%s)",
	(Statuses) => {
		const file = { Destination: "a.cfg", State: "rendered", Uses: [{ Kind: "service", Name: "api", Statuses }] };
		const refusals = Statuses === "passing" ? [] : [{ Node: "n1", ID: "api-1", Reason: "its port is 0" }];
		const tools = [
			{ Host: "n1", Node: "n1", Files: [{ ...file, LeftOut: [] }] },
			{ Host: "n2", Node: "n2", Files: [{ ...file, LeftOut: refusals }] },
		] as never;
		const { Service, ...rest } = entry("api-1", "passing");
		const TaggedAddresses = { disco_local: { Address: "172.17.0.2", Port: 80 } };

		expect(listInstances([{ ...rest, Service: { ...Service, TaggedAddresses } }], { tools })[0]?.Files).toMatchObject([
			{ Host: "n1", State: "used" },
			{ Host: "n2", State: "left out", Reason: "its port is not published, so it can be reached only on n1" },
		]);
	},
);
