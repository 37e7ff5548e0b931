import { describe, expect, test } from "vitest";
import { externalNode } from "../protocol/routes/index.ts";
import { withScope } from "./inside/claims.ts";
import { parseUsers } from "./options/auth-users.ts";
import { buildBackend, previousBackend } from "./proxy/backends.ts";
import { mapEntries } from "./proxy/map-entries.ts";
import { buildSnapshot, type Snapshot } from "./proxy/snapshot.ts";
import { bypassWarnings } from "./report/bypasses.ts";
import { inUsePredicate } from "./routes/in-use.ts";
import type { RouteInstance } from "./routes/instance.ts";
import { parseClaims } from "./routes/labels.ts";
import { closedRoutes } from "./routes/other-projects.ts";
import { backendNumbersByKey, buildTable, routeMapKey } from "./routes/table.ts";
import type { Route, RouteRecords, RouteTable } from "./routes/types.ts";

let index = 0;
function instance(name: string, Meta: Record<string, string>, more: Partial<RouteInstance> = {}): RouteInstance {
	index++;
	const Weights = { Passing: 1, Warning: 1 };
	const place = { Node: "n1", ID: `${name}-${index}`, Name: name, Address: "10.0.0.1", Port: index };

	return {
		...place,
		Status: "passing",
		Weights,
		Tags: [],
		Meta,
		CreateIndex: index,
		ModifyIndex: index,
		Failing: "",
		...more,
	};
}

const users = new Map([["staff", parseUsers(`ada:$6$salt$${"a".repeat(86)}`)]]);

/** Builds the table that follows `previous`, with the owners recorded in `previous`. */
function buildTestTable(
	instances: readonly RouteInstance[],
	previous?: RouteTable,
	nowMs = 0,
	records: Partial<RouteRecords> = {},
): RouteTable {
	return buildTable({
		claims: instances
			.flatMap((one) => parseClaims(one, true))
			.map((claim) => (claim.options.callers ? withScope(claim) : claim)),
		records: { users, reserved: new Map(), owners: previous?.owners ?? new Map(), ...records },
		settings: { kind: "haproxy", tcpPorts: [5432], partials: new Set(["cors"]) },
		previous: previous?.routes ?? new Map(),
		numbers: previous === undefined ? new Map() : backendNumbersByKey(previous),
		backendCount: previous?.backendCount ?? 0,
		nowMs,
	});
}

const summary = ({ routes }: RouteTable) =>
	[...routes.values()].map(
		({ key, service, claims, isAvailable }) => `${key} ${service} ${isAvailable ? claims.length : 503}`,
	);
const only = ({ routes }: RouteTable) => [...routes.values()][0] as Route;

describe("owners", () => {
	const [blue, green] = [instance("blue", { route: "a.test" }), instance("green", { route: "http://a.test" })];

	test("the oldest claim wins all schemes, unless another service is recorded", () => {
		expect(summary(buildTestTable([green, blue]))).toEqual(["https://a.test/ blue 1"]);
		const owners = new Map([["a.test", { Service: "green", Address: "http://a.test" }]]);
		expect(summary(buildTestTable([green, blue], undefined, 0, { owners }))).toEqual(["http://a.test/ green 1"]);
	});

	test("a route without instances holds requests, then returns 503, and is gone after ten minutes", () => {
		const vacant = buildTestTable([], buildTestTable([blue]), 1_000);
		expect([summary(vacant), vacant.expiresAtMs]).toEqual([["https://a.test/ blue 0"], 16_000]);
		const failing = buildTestTable([], vacant, 16_000);
		expect([summary(failing), failing.expiresAtMs]).toEqual([["https://a.test/ blue 503"], 601_000]);
		const gone = buildTestTable([], failing, 601_000);
		expect([summary(gone), gone.owners.size]).toEqual([[], 0]);
	});

	test("a service that starts after the hold time takes it, and keeps it until that is recorded", () => {
		const vacant = buildTestTable([], buildTestTable([blue]), 1_000);
		const taken = buildTestTable([green], vacant, 16_000);
		expect(taken.owners.get("a.test")?.Service).toBe("green");
		expect(summary(buildTestTable([green], taken, 16_001, { owners: vacant.owners }))).toEqual([
			"http://a.test/ green 1",
		]);
	});

	test("a container whose service was renamed takes over immediately, and a new service before the held requests fail", () => {
		const before = buildTestTable([instance("old", { route: "a.test", disco_container: "n1:web" })]);
		const vacant = buildTestTable([], before, 1_000);
		const renamed = instance("new", { route: "a.test", disco_container: "n1:web" });
		for (const previous of [before, vacant])
			expect(only(buildTestTable([green, renamed], previous, 2_000)).service).toBe("new");
		expect(only(buildTestTable([{ ...renamed, Node: "n2" }], vacant, 2_000)).service).toBe("old");

		const waiting = buildTestTable([blue], vacant, 2_000);
		expect([only(waiting).service, waiting.expiresAtMs]).toEqual(["old", 13_000]);
		expect(only(buildTestTable([blue], waiting, 13_000))).toMatchObject({
			service: "blue",
			number: only(before).number,
		});
	});

	describe("a service that was refused while the owner served", () => {
		const contested = buildTestTable([blue, green]);
		const vacant = buildTestTable([green], contested, 1_000);
		const failing = buildTestTable([green], vacant, 16_000);
		const expired = buildTestTable([green], failing, 601_000);

		test("does not get the address after the hold time, or after the route has expired", () => {
			const later = buildTestTable([green], expired, 602_000);
			expect([failing, expired, later].map(summary)).toEqual([["https://a.test/ blue 503"], [], []]);
			expect(later.refused[0]?.problem).toContain('stop blue and run "disco routes remove http://a.test"');
		});

		test("does not get it by restarting, or when the balancer restarts", () => {
			const forgotten = buildTestTable([], buildTestTable([], buildTestTable([], contested), 700_000), 800_000);
			expect([summary(forgotten), summary(buildTestTable([green], forgotten, 900_000))]).toEqual([[], []]);

			const restarted = buildTestTable([green], undefined, 0, { owners: contested.owners });
			expect(summary(buildTestTable([green], restarted, 16_000))).toEqual(["https://a.test/ blue 503"]);
		});

		test.each(["blue", "new"])("leaves it to %s at any time, and stays excluded", (name) => {
			for (const previous of [failing, expired]) {
				const served = buildTestTable([green, instance(name, { route: "a.test" })], previous, 602_000);
				expect(summary(served)).toEqual([`https://a.test/ ${name} 1`]);
				expect(served.owners.get("a.test")).toEqual({ Service: name, Address: "a.test", Rivals: ["green"] });
			}
		});

		test("gets it immediately when the user removes the route, or reserves the host", () => {
			for (const records of [{ owners: new Map() }, { reserved: new Map([["a.test", ["green"]]]) }])
				for (const previous of [vacant, failing, expired]) {
					const { owners } = buildTestTable([green], previous, 2_000, records);
					expect(owners.get("a.test")).toEqual({ Service: "green", Address: "http://a.test" });
				}
		});

		test("gets it when a deployment replaces the owner with it", () => {
			const Gate = { Group: "shop/web", Role: "serves" } as const;
			const deploying = buildTestTable(
				[blue, green].map((each) => ({ ...each, Gate })),
				contested,
			);
			expect(only(buildTestTable([{ ...green, Gate }], deploying, 1_000)).service).toBe("green");
		});

		test("follows a host outside Docker, whose route the user has removed", () => {
			const external = buildTestTable([{ ...blue, Node: externalNode }, green]);
			const removed = buildTestTable([green], external, 1_000);
			expect(summary(buildTestTable([green], removed, removed.expiresAtMs))).toEqual(["http://a.test/ green 1"]);
		});
	});

	test("a reservation covers all paths, and an exact one beats a wildcard", () => {
		const claims = ["a.x.test/deep", "b.x.test", "*.x.test"].map((route) => instance("eve", { route }));
		const reserved = new Map([
			["*.x.test", []],
			["b.x.test", ["eve"]],
		]);
		const table = buildTestTable(claims, undefined, 0, { reserved });
		expect(summary(table)).toEqual(["https://b.x.test/ eve 1"]);
		expect(table.refused.map(({ problem }) => problem)).toEqual(Array(2).fill("*.x.test is reserved for no service"));
	});

	test("a service that changes its scheme leaves no route behind", () => {
		const before = buildTestTable([instance("web", { route: "http://a.test" })]);
		expect(summary(buildTestTable([instance("web", { route: "a.test" })], before))).toEqual(["https://a.test/ web 1"]);
	});
});

describe("an internal name without ROUTE_CALLERS", () => {
	const api = (name: string, disco_project: string, labels = {}) =>
		instance(name, { route: "http://api.internal", disco_project, ...labels });
	const shop = api("shop-api", "shop");
	const closedTo = (table: RouteTable) => closedRoutes(table).flatMap(({ projects }) => projects);

	test.each([{}, { route_callers: "project" }])("stays closed to a project that has claimed it with %j", (labels) => {
		const both = buildTestTable([shop, api("blog-api", "blog", labels)]);
		const later = buildTestTable([shop], buildTestTable([shop], both), 700_000);
		expect([both, later].map(closedTo)).toEqual([["blog"], ["blog"]]);
	});

	test("stays open to the projects that serve it, and to one with another path", () => {
		const others = [api("second", "shop"), api("shop-api", "m2"), api("v2", "blog", { route: "api.internal/v2" })];
		expect(closedTo(buildTestTable([shop, ...others]))).toEqual([]);
	});

	test("opens for a project that takes it over", () => {
		const blog = api("blog-api", "blog");
		const reserved = new Map([["api.internal", ["blog-api"]]]);
		expect(closedTo(buildTestTable([shop, blog], buildTestTable([shop, blog]), 0, { reserved }))).toEqual([]);
	});
});

describe("the primary of an internal TCP name", () => {
	const database = (container: string, labels = {}, service = "db") =>
		instance(service, { route: "tcp://db.internal:5432", disco_container: `n1:${container}`, ...labels });
	const used = ({ routes }: RouteTable) =>
		[...routes.values()].flatMap((route) => route.claims.map((claim) => claim.instance).filter(inUsePredicate(route)));

	test.each(["db", "other"])(
		"keeps it while it is stopped, also after its route has expired, against a stray %s",
		(service) => {
			const stopped = buildTestTable([], buildTestTable([database("real")]));
			const expired = buildTestTable([], buildTestTable([], stopped, 700_000), 800_000);
			expect(expired.routes.size).toBe(0);

			const stray = database("empty", { route_allow: "192.0.2.1" }, service);
			const waiting = buildTestTable([stray], buildTestTable([stray], expired, 900_000), 1_000_000);
			expect(used(waiting)).toEqual([]);

			const updated = database("real");
			const back = buildTestTable([stray, updated], waiting, 1_100_000);
			expect([used(back), only(back).options]).toEqual([[updated], {}]);
		},
	);

	test("with ROUTE_FAILOVER, the next instance takes over and stays", () => {
		const labels = { route_failover: "true" };
		const [first, second] = [database("first", labels), database("second", labels)];
		const failed = buildTestTable([second], buildTestTable([first, second]));
		expect([used(failed), used(buildTestTable([database("first", labels), second], failed))]).toEqual([
			[second],
			[second],
		]);
	});

	test("gives it up with the weight 0, or outside Docker by leaving the catalog", () => {
		const second = database("second");
		expect(
			used(buildTestTable([database("real", { route_weight: "0" }), second], buildTestTable([database("real")]))),
		).toEqual([second]);
		expect(
			used(buildTestTable([second], buildTestTable([instance("db", { route: "tcp://db.internal:5432" })]))),
		).toEqual([second]);
	});
});

describe("wrong labels", () => {
	test.each([
		[{ route_allow: "" }, "ROUTE_ALLOW: it is empty"],
		[{ route_allow: "10.0.0.0/8 office" }, '"office" is not an IP address'],
		[{ "Route-Alow": "10.0.0.0/8" }, "did you mean ROUTE_ALLOW?"],
		[{ route_auth: "nobody" }, "the key does not exist"],
		[{ route_use: "global" }, "has no global.tpl"],
		[{ route_limit: "many" }, "such as 100/10s"],
		[{ route_hold: "1h" }, "from 0s to 5m"],
		[{ route_rewrite: "/a'b" }, "; expected a path"],
		[{ route_header_content_length: "1" }, "cannot be set"],
		[{ route_sticky: "yes", ROUTE_STICKY: "no" }, "set twice"],
		[{ route_2: "a.test/admin%", route_2_auth: "staff" }, "ROUTE_2:"],
		[{ route2_allow: "10.0.0.0/8" }, "ROUTE2_ALLOW is not a valid label; use ROUTE_2_ALLOW"],
		[{ "route.allow": "10.0.0.0/8" }, "use ROUTE_ALLOW"],
		[{ routes_auth: "staff" }, "use ROUTE_AUTH"],
		[{ RouteAuth: "staff" }, "use ROUTE_AUTH"],
		[{ route_forward_auth_headers: "x-user" }, "ROUTE_FORWARD_AUTH is missing"],
		[{ route_forward_auth: "login", route_forward_auth_headers: "X_Real_IP" }, "cannot be set"],
		[{ route_forward_auth: "login", route_forward_auth_headers: "x-%[src]" }, "header names"],
		[{ route_problem: "publish its port" }, "publish its port"],
		[{ route_2_problem: "its rule is unknown" }, "its rule is unknown"],
		[{ route_2_auth: "staff" }, "ROUTE_2 is missing"],
		[{ route_2: "a.test", route_2_auth: "staff" }, "twice, with different options"],
	])("%j disables the route", (labels, reason) => {
		const table = buildTestTable([
			instance("web", { route: "a.test", ...labels }),
			instance("other", { route: "b.test" }),
		]);
		expect(summary(table)).toEqual(["https://a.test/ web 503", "https://b.test/ other 1"]);
		expect(only(table).claims[0]?.problem).toContain(reason);
	});

	test.each([
		[{ route: "a.test,www.a.test" }, [expect.stringContaining("unprotected at www.a.test/admin")]],
		[{ route: "a.test,www.a.test", route_2: "a.test/admin,www.a.test/admin" }, []],
		[{ route: "a.test,www.a.test", route_except: "/admin" }, []],
		[{ route: "a.test,a.internal,b.test/shop", route_redirect_from: "www.a.test" }, []],
	])("a protected path gets a warning only if another host leaves it open: %j", (labels, warnings) => {
		const table = buildTestTable([instance("web", { route_2: "a.test/admin", route_2_allow: "lan", ...labels })]);
		expect([...bypassWarnings(table).values()]).toEqual(warnings);
	});

	test("a wrong address without protection costs only itself", () => {
		expect(summary(buildTestTable([instance("web", { route: "a.test,b_.test:80" })]))).toEqual([
			"https://a.test/ web 1",
		]);
	});

	test("a number without its underscore closes that address, and other keys are no labels", () => {
		const others = { router: "r", route53_zone: "z", route53: "true", routes: "many" };
		const labels = { route: "a.test", route2: "a.test/admin", route2_allow: "10.0.0.0/8", ...others };
		const table = buildTestTable([instance("web", labels)]);
		expect([summary(table), table.refused]).toEqual([["https://a.test/ web 1", "https://a.test/admin/ web 503"], []]);
	});

	test("a warning of the registrator belongs to its route, and closes nothing", () => {
		const claims = parseClaims(
			instance("web", { route: "a.test", route_2: "b.test", warning_route_2: "no retry" }),
			false,
		);
		expect(claims.map(({ warning, problem }) => [warning, problem])).toEqual([
			[undefined, undefined],
			["no retry", undefined],
		]);
	});

	test.each([
		["ada:x\nada:x", "line 2 has no SHA-512"],
		[`bob:$2y$31$${"a".repeat(53)}`, "line 2 has a hash whose cost must be between 4 and 14"],
		[`bob:$6$rounds=10$salt$${"a".repeat(86)}`, "rounds must be between 1000"],
		[`jörg:$6$salt$${"a".repeat(86)}`, "characters other than"],
		[`bob:$6$one$${"a".repeat(86)}\nbob:$6$two$${"a".repeat(86)}`, "line 3 repeats a user"],
	])("the wrong lines %j cost only their own user", (lines, reason) => {
		const hash = `$6$salt$${"a".repeat(86)}`;
		expect(parseUsers(`eve:${hash}\n${lines}`)).toEqual({
			users: [["eve", hash]],
			leftOut: expect.stringContaining(reason),
		});
	});

	test("a list of users never quotes its lines", () => {
		expect(parseUsers("ada:hunter2")).toEqual({ problem: expect.not.stringContaining("hunter2") });
		expect(parseUsers("\n# nobody\n")).toEqual({ problem: "it has no users" });
	});
});

describe("backends", () => {
	const context = { users, authBackends: new Map() };
	const open = instance("web", { route: "a.test" });
	const closed = instance("web", { route: "a.test", route_auth: "staff" });

	test("the newest healthy instance decides, and previous rules get only the instances that ask for them", () => {
		expect(only(buildTestTable([open, { ...closed, Status: "critical" }])).options).toEqual({});
		const route = only(buildTestTable([open, closed]));
		expect(buildBackend(route, context).name).toMatch(/^route_1_a[0-9a-f]{16}$/);
		expect(previousBackend("route_1", route, context).servers.map(({ port }) => port)).toEqual([open.Port]);
	});

	test.each([
		["a.test", { route_allow: "lan" }, {}, { allow: [["lan"]] }, ["old", "new"]],
		["a.test", { route_auth: "staff" }, { route_except: "/x" }, { auth: ["staff"], except: ["/x"] }, ["old", "new"]],
		["a.test", { route_except: "/x,/y" }, { route_except: "/x" }, { except: ["/x", "/y"] }, ["old", "new"]],
		["a.test", { route_allow: "lan" }, { route_allow: "tailscale" }, { allow: [["tailscale"]] }, ["new"]],
		["a.test", { route_allow: "lan" }, { route_allow: "tailscale", route_weight: "0" }, { allow: [["lan"]] }, ["old"]],
		["a.internal", {}, { route_allow: "0.0.0.0/0" }, { allow: [["0.0.0.0/0"]] }, ["new"]],
		["a.internal", { route_allow: "0.0.0.0/0" }, {}, {}, ["new"]],
	])("at %s, replicas with %j and then %j get %j, and %j serve", (address, older, newer, options, serving) => {
		const replicas = Object.entries({ old: older, new: newer }).map(([ID, labels]) =>
			instance("web", { route: address, ...labels }, { ID }),
		);
		const route = only(buildTestTable(replicas));
		const ports = buildBackend(route, context).servers.map(({ port }) => port);

		expect(route.options).toEqual(options);
		expect(replicas.filter(({ Port }) => ports.includes(Port)).map(({ ID }) => ID)).toEqual(serving);
	});

	test("an instance serves behind stricter rules until HAProxy has loaded its own", () => {
		const before = buildTestTable([closed]);
		const loaded = buildBackend(only(before), context).name;
		expect(previousBackend(loaded, only(buildTestTable([open], before)), context).servers).toMatchObject([
			{ port: open.Port },
		]);
	});

	test("a route keeps its number, and the count changes only when the spare ones run out", () => {
		const many = Array.from({ length: 34 }, (_, at) => instance("web", { route: `h${at}.test` }));
		const first = buildTestTable(many.slice(33));
		const full = buildTestTable(many.slice(1), first);
		expect([first.backendCount, full.backendCount, buildTestTable(many, full).backendCount]).toEqual([33, 33, 66]);
		expect(full.routes.get("https://h33.test/")?.number).toBe(1);
	});

	test("until its rules are loaded, a new route is unavailable if it is protected, and otherwise absent", () => {
		const labels = { route: "a.test/admin", route_auth: "staff", route_2: "a.test/api", route_2_compress: "on" };
		const table = buildTestTable([instance("web", labels)]);
		const certificates = {
			certificates: new Map(),
			problems: new Map(),
			thumbprint: "T",
			tokens: new Map([["a.test", ["Pending"]]]),
		};
		const snapshot = buildSnapshot({ table, users, instancesOf: () => [], certificates }, undefined);
		const backends = new Map([1, 2].map((number) => [number, `route_${number}`]));

		expect(
			Object.fromEntries(mapEntries(snapshot, { backends, entries: new Map() }, { httpPort: 80, httpsPort: 443 })),
		).toEqual({
			"guarded://a.test/": "guarded",
			"https://a.test/admin/": "unavailable",
			"http://a.test/admin/": "https",
			"http://a.test/api/": "https",
			"http://a.test/.well-known/acme-challenge/disco-host-check-": "acme:T",
			"http://a.test/.well-known/acme-challenge/pending": "acme:T",
		});
	});
});

test.each([
	[{ route: "http://a.test/admin" }, "https://a.test/admin/"],
	[{ route: "a.test/admin" }, "https://a.test/admin/"],
])("until HAProxy has the rules of the protected route %j, it rejects %s", (meta, key) => {
	const table = buildTestTable([instance("admin", { ...meta, route_auth: "staff" })]);
	expect(entriesBeforeReload(table).get(key)).toBe("unavailable");
});

test("the protection of an exact path also covers its trailing slash", () => {
	const table = buildTestTable([instance("admin", { route: "a.test/admin", route_auth: "staff" })]);
	const address = { ...only(table).address, wholePath: "/admin" };
	const key = routeMapKey(address);

	const entries = entriesBeforeReload({ ...table, routes: new Map([[key, { ...only(table), address, key }]]) });
	expect(entries.get(routeMapKey({ ...address, wholePath: "/admin/" }))).toBe("unavailable");
});

function entriesBeforeReload(table: RouteTable) {
	const certificates = { certificates: new Map(), problems: new Map(), thumbprint: undefined };
	const snapshot = buildSnapshot({ table, users, instancesOf: () => [], certificates }, undefined);
	return mapEntries(snapshot, { backends: new Map(), entries: new Map() }, { httpPort: 80, httpsPort: 443 });
}

describe("whether a backend uses real addresses", () => {
	const labels = { route: "a.test" };
	const leased = instance("web", labels, { Lease: "244.0.0.1" });
	const unpublished = instance("web", labels, { Node: "n2", Port: 0 });
	const published = instance("web", labels, { Node: "n2" });

	/** Returns the result after each list of instances. */
	function follow(...steps: readonly (readonly RouteInstance[])[]) {
		const certificates = { certificates: new Map(), problems: new Map(), thumbprint: undefined };
		let snapshot: Snapshot | undefined;

		return steps.map((instances) => {
			const table = buildTestTable(instances, snapshot?.table);
			snapshot = buildSnapshot({ table, users, instancesOf: () => [], certificates }, snapshot);
			return snapshot.backends.get(1)?.backend.usesRealAddresses;
		});
	}

	test("one published port among leases and the link is enough", () => {
		expect(follow([leased, unpublished], [leased, unpublished, published], [leased])).toEqual([false, true, false]);
	});

	test("the restart of a route's only instance changes nothing, and so needs no reload", () => {
		expect(follow([published], [], [published])).toEqual([true, true, true]);
		expect(follow([leased], [], [leased])).toEqual([false, false, false]);
	});
});
