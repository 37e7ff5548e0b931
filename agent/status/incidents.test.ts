import { describe, expect, it } from "vitest";
import type { ClusterStatus, RouteReport, Tool } from "../../protocol/api/index.ts";
import {
	type Incident,
	incidentKey,
	incidentNote,
	incidentsMax,
	orderingText,
	parseIncident,
	parseIncidentKey,
	parseIncidentNote,
} from "../../protocol/routes/incidents.ts";
import { mergeRoutes } from "../../protocol/routes/index.ts";
import { IncidentLog } from "../../status/incidents/incident-log.ts";
import { withIncidents } from "../../status/incidents/open-incidents.ts";
import { buildStatus } from "../../status/status.ts";
import { healthy } from "../../status/testing/facts.ts";

const startMs = Date.UTC(2030, 0, 1);
const at = (seconds: number) => new Date(startMs + 1_000 * seconds).toISOString();
const secondsOf = (time: string) => (Date.parse(time) - startMs) / 1_000;

const idle = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
const busy = { ...idle, Requests: 100, RequestsPerSecond: 5 };
const ok: RouteReport = {
	...{ Address: "shop.test", Service: "shop", State: "ok", Ready: 1, Total: 1 },
	...{ Problems: [], Options: [], Traffic: idle, Instances: [] },
};
const failing: RouteReport = { ...ok, State: "down", Cause: "requests-failing", Problems: ["GET / returns 500"] };
const vacant: RouteReport = { ...ok, State: "down", Cause: "no-instance", Problems: ["no instance"] };

const replica = { ID: "m1:shop-2:80", Node: "m1", Address: "", State: "ready", Problem: "", Traffic: idle } as const;
const ejected: RouteReport = {
	...{ ...ok, State: "degraded", Cause: "ejected", Problems: ["shop-2@m1: ejected"] },
	Instances: [{ ...replica, Ejected: true }],
};

function balancer(Node: string, routes: RouteReport | RouteReport[], startedSeconds = -100): Tool {
	const process = { Name: "disco-template", ID: Node, Version: "", StartedAt: at(startedSeconds) };
	return { ...process, Node, Host: Node, Address: "", Ready: true, Summary: "", Files: [], Routes: [routes].flat() };
}

/** Simulates a leader that evaluates the cluster's status every five seconds. */
function leader() {
	const recorded = new Map<string, Incident>();
	let [log, nowMs] = [new IncidentLog(), startMs];
	let status: ClusterStatus | undefined;

	/**
	 * Advances the time and returns the entries that were added to Changes. `missed` lists the nodes whose balancers do
	 * not respond.
	 */
	function run(seconds: number, balancers: Tool[], missed: string[] = []): string[] {
		const notes: string[] = [];
		for (const endMs = nowMs + 1_000 * seconds; nowMs < endMs; nowMs += 5_000) {
			const isBalancerExpected = (node: string) => missed.includes(node);
			const routes = withIncidents(mergeRoutes(balancers), recorded, { balancers, isBalancerExpected, nowMs });
			const Balancers = balancers.map((tool) => ({ ...tool, RoutesLeftOut: 0 }));
			status = { ...buildStatus({ ...healthy, balancers, routes }, nowMs), Routes: routes, Balancers };

			for (const { key, incident, note } of log.update(status, recorded, nowMs)) {
				if (incident === undefined) recorded.delete(key);
				else recorded.set(key, parseIncident(JSON.stringify(incident)) as Incident);
				if (note !== "") notes.push(brief(note));
			}
		}
		return notes;
	}

	const problems = () => status?.Problems.map(({ Code, Since, Reason }) => `${Code} ${secondsOf(Since)}: ${Reason}`);
	const changeLeader = () => {
		log = new IncidentLog();
	};
	return { run, problems, recorded, changeLeader };
}

function brief(note: string): string {
	const { State, Since = "", HasBreaks, ChangedAt, End, Text } = parseIncidentNote(note) ?? {};
	const changed = ChangedAt ? ` changed ${secondsOf(ChangedAt)}` : "";
	return `${State} ${secondsOf(Since)}${HasBreaks ? " with breaks" : ""}${changed}${End ? ` ${End.Kind} ${secondsOf(End.Time)}` : ""}: ${Text}`;
}

describe("the record of incidents", () => {
	it("has the start, the cause and the end of an outage, also across leaders", () => {
		const { run, recorded, changeLeader } = leader();
		expect(run(60, [balancer("m1", { ...failing, Since: at(-8) })])).toEqual(["down -8: GET / returns 500"]);

		changeLeader();
		expect(run(60, [balancer("m1", failing)])).toEqual([]);
		expect(run(60, [balancer("m1", ok)])).toEqual(["down -8 ended 120: GET / returns 500"]);
		expect(recorded.size).toBe(0);
	});

	it("leaves out the gap of a deployment, and does not call a removed route recovered", () => {
		const { run } = leader();
		expect([...run(25, [balancer("m1", vacant)]), ...run(35, [balancer("m1", ok)])]).toEqual([]);
		expect(run(60, [balancer("m1", vacant)])).toEqual(["down 60: no instance"]);
		expect(run(60, [balancer("m1", [])])).toEqual(["down 60 removed 120: no instance"]);
	});

	it("lists an outage that the leader notices only when it has lasted long", () => {
		expect(leader().run(5, [balancer("m1", { ...vacant, Since: at(-35) })])).toEqual(["down -35: no instance"]);
		expect(leader().run(5, [balancer("m1", { ...vacant, Since: at(-20) })])).toEqual([]);
	});

	it("dates a relapse from the first ejection, and an outage from its own start", () => {
		const { run, problems } = leader();
		run(15, [balancer("m1", ejected)]);
		run(45, [balancer("m1", ok)]);
		expect(run(30, [balancer("m1", { ...ejected, Since: at(60) })])).toEqual([
			"degraded 0 with breaks: shop-2@m1: ejected",
		]);
		expect(problems()).toEqual(["route-degraded 0: shop-2@m1: ejected"]);

		expect(run(30, [balancer("m1", failing)])).toEqual(["down 90: GET / returns 500"]);
	});

	it("dates a new cause from its own start, even if its record is delayed", () => {
		const { run } = leader();
		run(20, [balancer("m1", failing)]);
		expect(run(5, [balancer("m1", vacant)])).toEqual(["down 0 changed 20: no instance"]);
		expect(run(5, [balancer("m1", failing)])).toEqual([]);
		expect(run(30, [balancer("m1", failing)])).toEqual(["down 0 changed 25: GET / returns 500"]);
		expect(run(30, [balancer("m1", ok)])).toEqual(["down 0 changed 25 ended 60: GET / returns 500"]);
	});

	describe("with causes that change before it is listed", () => {
		const sick: RouteReport = { ...vacant, Cause: "check-failing", Problems: ["check fails"] };
		const drained: RouteReport = { ...vacant, Problems: ["in maintenance"], Instances: [replica] };

		it.each([
			[sick, drained, vacant],
			[drained, vacant, sick],
			[vacant, sick, vacant],
		])("lists each with its own time, in order (%#)", (first, second, third) => {
			const { run } = leader();
			expect([...run(15, [balancer("m1", first)]), ...run(10, [balancer("m1", second)])]).toEqual([]);
			expect(run(60, [balancer("m1", third)])).toEqual([
				`down 0: ${first.Problems}`,
				`down 0 changed 15: ${second.Problems}`,
				`down 0 changed 25: ${third.Problems}`,
			]);
		});

		it("lists them even if the outage ends at once", () => {
			const { run } = leader();
			run(15, [balancer("m1", sick)]);
			expect(run(20, [balancer("m1", drained)])).toEqual(["down 0: check fails"]);
			expect(run(30, [balancer("m1", ok)])).toEqual([
				"down 0 changed 15: in maintenance",
				"down 0 changed 15 ended 35: in maintenance",
			]);
		});

		it("forgets those of a gap that was too short to be listed", () => {
			const { run } = leader();
			run(15, [balancer("m1", sick)]);
			run(5, [balancer("m1", ok)]);
			expect(run(60, [balancer("m1", vacant)])).toEqual(["down 20: no instance"]);
		});

		it("stays small if they alternate", () => {
			const { run } = leader();
			const flap = () => [...run(5, [balancer("m1", sick)]), ...run(5, [balancer("m1", vacant)])];
			expect(Array.from({ length: 100 }, flap).flat().length).toBeLessThan(15);
		});

		it("sees no new cause in a record of 0.9.0", () => {
			const { run, recorded, changeLeader } = leader();
			run(60, [balancer("m1", drained)]);
			for (const [key, { HasInstances: _, ...old }] of recorded) recorded.set(key, old);
			changeLeader();
			expect(run(60, [balancer("m1", drained)])).toEqual([]);
		});
	});

	it("records the return of one of two ejected instances", () => {
		const { run, recorded } = leader();
		const other = { ...replica, ID: "m1:shop-3:80", Ejected: true } as const;
		run(20, [balancer("m1", { ...ejected, Instances: [...ejected.Instances, other] })]);
		expect(run(20, [balancer("m1", ejected)])).toEqual(["degraded 0 changed 20: shop-2@m1: ejected"]);
		expect([...recorded.values()]).toMatchObject([{ Service: "shop", Ejected: ["shop-2@m1"] }]);
	});

	it("keeps any name in its notes", () => {
		const names = { Service: "a b", Ejected: ["x: y, z@n", "%20%@n"] };
		const End = { Kind: "ended", Time: at(9) } as const;
		const event = { State: "degraded", Since: at(0), ChangedAt: at(5), ...names, End, Text: "a: b, c" } as const;
		expect(parseIncidentNote(incidentNote(event))).toEqual(event);
	});

	it("does not count the time of an ejection as part of the outage that follows", () => {
		const { run } = leader();
		run(45, [balancer("m1", { ...ejected, Since: at(0) })]);
		expect(run(10, [balancer("m1", { ...failing, Since: at(0) })])).toEqual(["down 40: GET / returns 500"]);
		expect(run(30, [balancer("m1", ok)])).toEqual(["down 40 ended 55: GET / returns 500"]);
	});

	it("does not call a route recovered whose ejection ends because all instances fail", () => {
		const { run } = leader();
		run(30, [balancer("m1", ejected)]);
		// The balancer readmits the instance at once, and needs some time to find that the route is down.
		expect(run(20, [balancer("m1", ok)])).toEqual([]);
		expect(run(30, [balancer("m1", { ...failing, Since: at(27) })])).toEqual(["down 27: GET / returns 500"]);
	});

	it("records a short outage that begins just after an ejection has ended", () => {
		const { run } = leader();
		run(30, [balancer("m1", ejected)]);
		run(5, [balancer("m1", ok)]);
		expect(run(5, [balancer("m1", { ...failing, Since: at(31) })])).toEqual(["down 31: GET / returns 500"]);
		expect(run(30, [balancer("m1", ejected)])[0]).toBe("down 31 ended 40: GET / returns 500");
	});

	it("leaves out a restart just after an ejection has ended", () => {
		const { run } = leader();
		run(30, [balancer("m1", ejected)]);
		run(5, [balancer("m1", ok)]);
		const entries = [...run(5, [balancer("m1", { ...vacant, Since: at(31) })]), ...run(60, [balancer("m1", ok)])];
		expect(entries).toEqual(["degraded 0 ended 30: shop-2@m1: ejected"]);
	});

	it("records a real recovery between an ejection and an outage", () => {
		const { run } = leader();
		run(30, [balancer("m1", ejected)]);
		run(20, [balancer("m1", ok)]);
		expect(run(30, [balancer("m1", { ...failing, Since: at(45) })])).toEqual([
			"degraded 0 ended 30: shop-2@m1: ejected",
			"down 45: GET / returns 500",
		]);
	});

	it("records an ejection soon after an outage, even if the route has often failed", () => {
		const { run } = leader();
		for (let round = 0; round < 4; round++) {
			run(30, [balancer("m1", failing)]);
			run(200, [balancer("m1", ok)]);
		}
		run(30, [balancer("m1", failing)]);
		expect(run(15, [balancer("m1", { ...ejected, Since: at(920) })])).toEqual([
			"down 920 ended 950: GET / returns 500",
			"degraded 950: shop-2@m1: ejected",
		]);
	});

	it.each([
		["some failing requests", { ...failing, State: "degraded" } as const],
		["an ejection", ejected],
	])("stays small for a route that flaps between an outage and %s", (_, milder) => {
		const { run } = leader();
		const flap = () => [...run(30, [balancer("m1", failing)]), ...run(30, [balancer("m1", milder)])];
		const notes = Array.from({ length: 30 }, flap);
		expect(notes.slice(10).flat()).toEqual([]);
	});

	it("does not date an ejection from another instance's failing check", () => {
		const { run } = leader();
		run(600, [balancer("m1", { ...ok, State: "degraded", Cause: "check-failing", Since: at(0) })]);
		expect(run(10, [balancer("m1", { ...ejected, Since: at(0) })])).toEqual(["degraded 595: shop-2@m1: ejected"]);
	});

	it.each([
		["a status has shown", ok, failing],
		["only a served request shows", failing, { ...failing, ServedAt: at(22) }],
	])("says that an outage had a break that %s", (_, during, after) => {
		const { run } = leader();
		run(20, [balancer("m1", failing)]);
		run(5, [balancer("m1", during)]);
		run(10, [balancer("m1", after)]);
		expect(run(30, [balancer("m1", ok)])).toEqual(["down 0 with breaks ended 35: GET / returns 500"]);
	});

	it("stays small for a route that flaps, and for very many failing routes", () => {
		const { run } = leader();
		const flap = () => [...run(30, [balancer("m1", failing)]), ...run(60, [balancer("m1", ok)])];
		expect(Array.from({ length: 20 }, flap).flat().length).toBeLessThan(10);

		const other = leader();
		const many = Array.from({ length: incidentsMax + 50 }, (_, n) => ({ ...failing, Address: `${n}.test` }));
		expect(other.run(5, [balancer("m1", many)])).toHaveLength(50);

		const [incident] = other.recorded.values();
		other.recorded.clear();
		for (const route of many.slice(0, incidentsMax - 3)) other.recorded.set(incidentKey(route), incident as Incident);
		expect(other.run(5, [balancer("m1", many)])).toHaveLength(3);
	});

	it("keeps any address in its key, and ignores what other programs write", () => {
		const route = { Address: "http://a.test/%2F/b", Project: "shop" };
		expect(parseIncidentKey(incidentKey(route))).toEqual(route);
		expect(["", "null", '{"State":"down"}'].map(parseIncident)).toEqual([undefined, undefined, undefined]);
		expect(parseIncidentNote("down since thenZ: x")).toBeUndefined();
	});
});

describe("an incident that has ended", () => {
	it("does not return with a restart, and keeps its end", () => {
		const { run, problems, changeLeader } = leader();
		run(60, [balancer("m1", failing)]);
		run(5, [balancer("m1", ok)]);

		changeLeader();
		expect(run(5, [balancer("m1", ok, 65)])).toEqual([]);
		expect(problems()).toEqual([]);
		expect(run(60, [balancer("m1", ok, 65)])).toEqual(["down 0 ended 60: GET / returns 500"]);
	});

	it("survives a restart again after a relapse", () => {
		const { run, problems } = leader();
		run(60, [balancer("m1", failing)]);
		run(5, [balancer("m1", ok)]);
		run(5, [balancer("m1", failing)]);

		expect(run(60, [balancer("m1", ok, 70)])).toEqual([]);
		expect(problems()).toEqual([expect.stringMatching(/^route-down 0: /)]);
	});

	it("does not date another one", () => {
		const { run } = leader();
		run(60, [balancer("m1", vacant)]);
		run(5, [balancer("m1", ok)]);

		const notes = run(30, [balancer("m1", { ...failing, Since: at(65) })]);
		expect(notes).toEqual(["down 0 ended 60: no instance", "down 65: GET / returns 500"]);
	});
});

it("the first order of a certificate is an incident only if it takes long, and dates no other", () => {
	const { run } = leader();
	const ordering: RouteReport = { ...vacant, Cause: "certificate", Problems: [orderingText], Since: at(0) };
	expect(run(290, [balancer("m1", ordering)])).toEqual([]);
	expect(run(70, [balancer("m1", ordering)])).toEqual([`down 0: ${orderingText}`]);

	const notes = run(30, [balancer("m1", { ...failing, Since: at(360) })]);
	expect(notes).toEqual([`down 0 ended 360: ${orderingText}`, "down 360: GET / returns 500"]);
});

describe("silence", () => {
	it("of a restarted balancer ends an outage only when requests succeed", () => {
		const { run, problems } = leader();
		run(60, [balancer("m1", failing)]);
		expect([...run(60, []), ...run(600, [balancer("m1", ok, 120)])]).toEqual([]);
		expect(problems()).toEqual([expect.stringMatching(/^route-down 0: GET \/ returns 500; .* on m1 has restarted/)]);

		expect(run(60, [balancer("m1", { ...ok, ServedAt: at(720) }, 120)])).toEqual([
			"down 0 ended 720: GET / returns 500",
		]);
		expect(problems()).toEqual([]);
	});

	it("ends an ejection only when that instance succeeds", () => {
		const { run } = leader();
		const restarted = (Traffic: typeof idle) =>
			balancer("m1", { ...ok, ServedAt: at(70), Instances: [{ ...replica, Traffic }] }, 60);
		run(60, [balancer("m1", ejected)]);
		expect(run(120, [restarted(idle)])).toEqual([]);
		expect(run(60, [restarted(busy)])).toEqual(["degraded 0 ended 180: shop-2@m1: ejected"]);
	});

	it("is no issue for causes that a new balancer finds without visitors", () => {
		const { run } = leader();
		run(60, [balancer("m1", vacant)]);
		expect(run(60, [balancer("m1", ok, 60)])).toEqual(["down 0 ended 60: no instance"]);
	});

	it("of the only balancer with traffic keeps the route down until another one serves it", () => {
		const { run, problems } = leader();
		run(60, [balancer("m1", ok), balancer("m2", failing)]);
		expect([...run(300, [balancer("m1", ok)], ["m2"]), ...run(300, [balancer("m1", ok)])]).toEqual([]);
		expect(problems()).toEqual([expect.stringMatching(/^route-down 0: .* on m2 has stopped reporting/)]);

		expect(run(60, [balancer("m1", { ...ok, ServedAt: at(660) })])).toEqual([expect.stringMatching(/ended 660/)]);
	});
});

describe("in a cluster", () => {
	const down = { ...failing, Since: at(0) };

	const own: RouteReport = { ...ok, Instances: [{ ...replica, Way: "local" }] };

	it.each([
		["is idle", own, "route-down"],
		["returns a 404", { ...own, Traffic: { ...busy, Requests: 1, ClientErrors: 1 } }, "route-down"],
		["has got a response from the same instances", { ...ok, ServedAt: at(60) }, "route-down"],
		["served visitors before the failure", { ...own, ServedAt: at(-60) }, "route-down"],
		["has served visitors since", { ...own, ServedAt: at(60) }, "route-degraded"],
		["is serving visitors", { ...own, Traffic: busy }, "route-degraded"],
	])("a route fails at m2, and m1 %s", (_, other, code) => {
		const { run, problems } = leader();
		run(5, [balancer("m1", other), balancer("m2", down)]);
		expect(problems()).toEqual([`${code} 0: GET / returns 500 (${code === "route-down" ? "seen" : "only"} at m2)`]);
	});

	it("a failure with different figures is not said to be at one machine only", () => {
		const [route] = mergeRoutes([balancer("m1", down), balancer("m2", { ...down, Problems: ["9 of 9 fail"] })]);
		expect(route).toMatchObject({ State: "down", Problems: ["GET / returns 500 (at m1)", "9 of 9 fail (at m2)"] });
	});

	it("an outage with different causes is not said to be at one machine only", () => {
		const [route] = mergeRoutes([balancer("m1", down), balancer("m2", vacant)]);
		expect(route?.Problems.toSorted()).toEqual(["GET / returns 500 (at m1)", "no instance (at m2)"]);
	});

	it("an expired certificate that its balancer has not noticed yet is a failure", () => {
		const { run, problems } = leader();
		const Certificate = { Source: "acme", NotAfter: at(-5) } as const;
		run(5, [balancer("m1", { ...ok, State: "degraded", Cause: "certificate", Problems: ["expired"], Certificate })]);
		expect(problems()?.[0]).toMatch(/^certificate-expired -5/);
	});
});
