import { describe, expect, it } from "vitest";
import type { RouteOptions } from "../options/list.ts";
import { type Application, type Reply, SimulatedSite } from "./testing/simulated-site.ts";

const [ok, notFound, error]: readonly [Reply, Reply, Reply] = [{ status: 200 }, { status: 404 }, { status: 500 }];
const hang: Reply = { status: 200, ms: Infinity };

/** Returns an application that picks its reply by path prefix, and returns `other` for all other paths. */
function app(other: Reply, byPrefix: Readonly<Record<string, Reply>> = {}): Application {
	return (path) => Object.entries(byPrefix).find(([prefix]) => path.startsWith(prefix))?.[1] ?? other;
}

/** Returns an application whose first replica differs from the others. */
function firstIs(first: Application, others: Application): Application {
	return (path, replica, isProbe) => (replica === 0 ? first : others)(path, replica, isProbe);
}

/** Returns an application that treats probes as anonymous, and all visitors as logged in. */
function withLogin(anonymous: Application, loggedIn: Application): Application {
	return (path, replica, isProbe) => (isProbe ? anonymous : loggedIn)(path, replica, isProbe);
}

/** Returns an application whose front page redirects to `/login`. */
function redirecting(login: Reply, other = ok): Application {
	return (path) =>
		path === "/" ? { status: 302, location: "/login" } : app(other, { "/login": login })(path, 0, false);
}

/** Clients take turns. In each turn, one of them requests all of these paths. */
type Visitors = readonly [clients: number, everyMs: number, ...paths: string[]];

const busy: Visitors = [20, 110, "/item"];
const quiet: Visitors = [2, 40_000, "/"];
const scanner: Visitors = [1, 310, "/old.php"];

type RouteStatus = SimulatedSite["status"];

interface Scenario {
	readonly visitors: readonly Visitors[];
	readonly healthy: Application;
	/** The broken twin of the application, and the status that a person would give it. */
	readonly broken: readonly [Application, RouteStatus];
	readonly replicas?: number;
	readonly options?: RouteOptions;
	/** How long the visitors wait for a response; a minute by default. */
	readonly patienceMs?: number;
	/** The time within which the status must be reached; 30 seconds by default. */
	readonly seconds?: number;
}

const api = app(notFound, { "/v1": ok });
const scenarios: Readonly<Record<string, Scenario>> = {
	"a busy site that fails": { visitors: [busy], replicas: 3, healthy: app(ok), broken: [app(error), "down"] },
	"a busy site that hangs": { visitors: [busy], replicas: 3, healthy: app(ok), broken: [app(hang), "down"] },
	"a quiet site that fails": { visitors: [quiet], healthy: app(ok), broken: [app(error), "down"] },
	"a quiet site that hangs": { visitors: [quiet], replicas: 3, healthy: app(ok), broken: [app(hang), "down"] },
	"a maintenance page": { visitors: [quiet], healthy: app(ok), broken: [app({ status: 503 }), "down"] },
	"an error page with style sheets": {
		visitors: [[20, 800, "/", "/a.css", "/b.css", "/c.css", "/d.css"]],
		healthy: app(ok),
		broken: [app(error, { "/a": ok, "/b": ok, "/c": ok, "/d": ok }), "down"],
	},
	"an API without a front page, and with one caller": {
		visitors: [[1, 2_000, "/v1"]],
		healthy: api,
		broken: [app(notFound, { "/v1": error }), "warning"],
	},
	"the same with three callers": {
		visitors: [[3, 2_000, "/v1"]],
		healthy: api,
		broken: [app(notFound, { "/v1": error }), "down"],
	},
	"an API without a front page, and a scanner": {
		visitors: [[1, 2_000, "/v1"], scanner],
		healthy: app(notFound, { "/v1": ok, "/old": error }),
		broken: [app(error), "down"],
	},
	"an API whose front page fails": {
		visitors: [[5, 500, "/v1"], quiet],
		healthy: api,
		broken: [app(error, { "/v1": ok }), "warning"],
	},
	"a single-page application whose API dies": {
		visitors: [[10, 1_000, "/", "/api/a", "/api/b", "/api/c"]],
		healthy: app(ok),
		broken: [app(ok, { "/api": error }), "warning"],
	},
	"a scanner on a quiet site": {
		visitors: [quiet, scanner],
		healthy: app(ok, { "/old": error }),
		broken: [app(error), "down"],
	},
	"a forgotten tab": {
		visitors: [[1, 5_000, "/gone"]],
		healthy: app(ok, { "/gone": error }),
		broken: [app(hang), "down"],
	},
	"a page that is broken on all replicas": {
		visitors: [busy, [20, 1_470, "/broken"]],
		replicas: 3,
		healthy: app(ok, { "/broken": error }),
		broken: [firstIs(app(error), app(ok, { "/broken": error })), "ejected"],
	},
	"slow uploads": {
		visitors: [[4, 2_000, "/upload"]],
		healthy: app(ok, { "/upload": { status: 201, ms: 50_000 } }),
		broken: [app(hang), "down"],
	},
	"refused uploads": {
		visitors: [[4, 500, "/up"]],
		healthy: app(ok, { "/up": { status: 413 } }),
		broken: [app(error), "down"],
	},
	"long polls": {
		visitors: [[10, 2_500, "/poll"]],
		replicas: 2,
		healthy: app(ok, { "/poll": { status: 200, ms: 25_000 } }),
		broken: [app(hang), "down"],
	},
	"long polls at an API without a front page": {
		visitors: [[10, 2_500, "/poll"]],
		healthy: app(notFound, { "/poll": { status: 200, ms: 25_000 } }),
		broken: [app(hang), "down"],
	},
	streams: {
		visitors: [[10, 1_000, "/s"]],
		healthy: app({ status: 200, isStream: true }),
		broken: [app(hang), "down"],
	},
	"slow reports": {
		visitors: [[3, 20_000, "/report"]],
		replicas: 2,
		healthy: app(ok, { "/report": { status: 200, ms: 45_000 } }),
		broken: [app(error), "down"],
	},
	"sticky sessions": {
		visitors: [[8, 700, "/"], scanner],
		replicas: 2,
		options: { sticky: true },
		healthy: app(ok, { "/old": error }),
		broken: [firstIs(app(error), app(ok, { "/old": error })), "ejected"],
	},
	"a visitor in step with the round robin": {
		visitors: [[1, 100, "/broken", "/"]],
		replicas: 2,
		healthy: app(ok, { "/broken": error }),
		broken: [firstIs(app(error), app(ok, { "/broken": error })), "ejected"],
	},
	"a replica whose front page works": {
		visitors: [[1, 110, "/item"]],
		replicas: 2,
		healthy: app(ok),
		broken: [firstIs(app(ok, { "/item": error }), app(ok)), "ejected"],
	},
	"a replica that cannot be ejected": {
		visitors: [busy],
		replicas: 3,
		options: { eject: false },
		healthy: app(ok),
		broken: [firstIs(app(error), app(ok)), "warning"],
	},
	gRPC: {
		visitors: [[20, 300, "/shop.Cart/Get"]],
		healthy: app({ status: 415 }, { "/shop": ok }),
		broken: [app({ status: 200, isGrpcFailure: true }), "down"],
	},
	"ROUTE_PROBE=false": { visitors: [busy], options: { probe: false }, healthy: app(ok), broken: [app(error), "down"] },
	"ROUTE_PROBE=/health": {
		visitors: [[1, 5_000, "/"]],
		options: { probe: "/health" },
		healthy: app(error, { "/health": ok }),
		broken: [app(error), "down"],
	},
	"a database that hangs for all who are logged in": {
		visitors: [[5, 2_000, "/"]],
		patienceMs: 10_000,
		healthy: app(ok),
		broken: [withLogin(app(ok), app(hang)), "warning"],
	},
	"the same for an office with one address and patient browsers": {
		visitors: [[1, 4_000, "/issues", "/pulls", "/code"]],
		seconds: 80,
		healthy: app({ status: 200, ms: 8_000 }),
		broken: [withLogin(redirecting(ok), app(hang)), "warning"],
	},
	"the same for one user between the requests of an uptime monitor": {
		visitors: [
			[1, 29_000, "/"],
			[1, 24_000, "/status"],
		],
		patienceMs: 25_000,
		seconds: 160,
		healthy: app({ status: 200, ms: 8_000 }),
		broken: [withLogin(app(ok), app(hang, { "/status": ok })), "warning"],
	},
	"an API whose only endpoint hangs": {
		visitors: [[5, 1_000, "/v1"]],
		patienceMs: 5_000,
		healthy: api,
		broken: [app(notFound, { "/v1": hang }), "warning"],
	},
	"an API whose callers have short timeouts": {
		visitors: [[5, 1_000, "/v1/orders", "/v1/users", "/v1/prices"]],
		patienceMs: 3_000,
		healthy: app(ok),
		broken: [app(ok, { "/v1": hang }), "warning"],
	},
	"impatient visitors": {
		visitors: [[5, 1_000, "/search"]],
		patienceMs: 1_500,
		healthy: app(ok, { "/search": { status: 200, ms: 2_000 } }),
		broken: [app(hang), "down"],
	},
	"long polls that only the client ends": {
		visitors: [[10, 3_000, "/poll"]],
		patienceMs: 30_000,
		replicas: 2,
		seconds: 90,
		healthy: app(ok, { "/poll": hang }),
		broken: [app(hang), "down"],
	},
	"a login page behind a redirect": {
		visitors: [[9, 1_000, "/", "/login", "/favicon.ico"]],
		healthy: redirecting(ok),
		broken: [redirecting(error), "down"],
	},
	"the same with a single visitor": {
		visitors: [[1, 10_000, "/", "/login", "/favicon.ico"]],
		healthy: redirecting(ok),
		broken: [redirecting(error), "down"],
	},
	"a slow login": {
		visitors: [[4, 5_000, "/", "/login"]],
		healthy: redirecting({ status: 200, ms: 8_000 }),
		broken: [redirecting(hang, hang), "down"],
	},
	"a login that redirects until it gets a cookie": {
		visitors: [[3, 10_000, "/report"]],
		replicas: 2,
		healthy: withLogin(redirecting({ status: 302, location: "/" }), app({ status: 200, ms: 9_000 })),
		broken: [app(error), "down"],
	},
};

/** Starts the visitors and returns a function that stops them. */
function startVisitors(site: SimulatedSite, groups: readonly Visitors[], patienceMs?: number): () => void {
	const stops = groups.map(([clients, everyMs, ...paths], group) =>
		site.every(everyMs, (round) => {
			for (const path of paths) site.visit(`${group}.${round % clients}`, path, patienceMs);
		}),
	);
	return () => {
		for (const stop of stops) stop();
	};
}

const ejections = (site: SimulatedSite) => site.events.filter(({ Kind }) => Kind === "ejection").length;

describe.each(Object.entries(scenarios))(
	"%s",
	(_, { visitors, healthy, broken: [broken, status], replicas = 1, options, patienceMs, seconds = 30 }) => {
		it(`is all right, becomes "${status}" within ${seconds} s, and ends only with a success`, async () => {
			const site = new SimulatedSite(healthy, replicas, options);
			const stop = startVisitors(site, visitors, patienceMs);

			await site.run(119);
			expect([site.statusChanges, ejections(site)]).toEqual([[], 0]);

			site.application = broken;
			const untilVisitMs = Math.min(...visitors.map(([, everyMs]) => everyMs - (119_000 % everyMs)));
			await site.run(untilVisitMs / 1_000 + (status === "ejected" ? 10 : seconds));
			expect(site.status).toBe(status);

			if (status !== "ejected") {
				stop();
				await site.run(600);
				expect(site.statusChanges.map((each) => each.status)).toEqual([status]);
				startVisitors(site, visitors, patienceMs);
			}

			site.application = healthy;
			await site.run(Math.max(120, seconds));
			expect(site.status).toBe("all right");
		});
	},
);

describe("a route", () => {
	it("names its evidence and the start of the incident, and ends without a visitor", async () => {
		const site = new SimulatedSite(app(error), 2);
		await site.run(10);
		site.visit("ada", "/item");
		await site.run(20);

		expect(site.problem).toMatchObject({
			text: expect.stringMatching(/^GET \/ returns 500 on shop-1\S* and shop-2\S*$/),
			since: expect.stringContaining("T00:00:10."),
		});

		site.application = api;
		await site.run(20);
		expect(site.status).toBe("all right");
	});

	it("does not recover by the 404 of its front page, but by a success", async () => {
		const site = new SimulatedSite(app(notFound, { "/v1": error }), 1);
		const stop = startVisitors(site, [[3, 700, "/v1"]]);
		await site.run(50);
		stop();
		startVisitors(site, [quiet]);
		await site.run(240);
		expect(site.statusChanges.map((each) => each.status)).toEqual(["down"]);

		site.application = api;
		site.visit("ada", "/v1");
		await site.run(10);
		expect(site.status).toBe("all right");
	});

	it("has a warning with current figures and the path while a tenth of its requests fail", async () => {
		const site = new SimulatedSite(app(ok, { "/api/orders": error }), 1);
		startVisitors(site, [[5, 500, "/"]]);
		const stop = startVisitors(site, [[3, 3_000, "/api/orders"]]);
		await site.run(100);
		expect(site.problem?.text).toBe("20 of 140 requests failed in the last minute, mostly /api/orders");

		startVisitors(site, [[5, 1_000, "/"]]);
		await site.run(100);
		expect(site.problem?.text).toBe("20 of 200 requests failed in the last minute, mostly /api/orders");

		stop();
		await site.run(15);
		expect(site.statusChanges.map((each) => each.status)).toEqual(["warning", "all right"]);
	});

	it("learns from a relapse that its users come only now and then", async () => {
		const site = new SimulatedSite(app(ok, { "/api": error }), 1);
		startVisitors(site, [[1, 60_000, "/"]]);
		for (let round = 0; round < 6; round++) {
			const stop = startVisitors(site, [[3, 3_000, "/api"]]);
			await site.run(60);
			stop();
			await site.run(240);
		}

		expect(site.statusChanges.map((each) => each.status)).toEqual(["warning", "all right", "warning"]);
	});

	it("has no warning for long polls with a path for each client", async () => {
		const site = new SimulatedSite(app(ok, { "/poll": hang }), 1);
		startVisitors(site, [[5, 1_000, "/"]]);
		site.every(6_000, (round) => site.visit(`tab ${round % 5}`, `/poll/${round % 5}`, 30_000));
		await site.run(300);

		expect(site.statusChanges).toEqual([]);
	});

	it("keeps one warning while a monitor succeeds between rare failed visits", async () => {
		const site = new SimulatedSite(app(ok, { "/api": error }), 1);
		startVisitors(site, [
			[1, 30_000, "/"],
			[3, 100_000, "/", "/api/a", "/api/b"],
		]);
		await site.run(1_800);

		expect(site.statusChanges.map((each) => each.status)).toEqual(["warning"]);
	});

	it.each([20, 33, 45, 46, 47, 70])("has no ejection if all replicas recover together after %d s", async (seconds) => {
		const site = new SimulatedSite(app(error), 3);
		startVisitors(site, [[3, 700, "/"]]);
		await site.run(seconds);
		site.application = app(ok);
		await site.run(60);

		expect([site.status, ejections(site)]).toEqual(["all right", 0]);
	});

	it("is not reported for a restart", async () => {
		const site = new SimulatedSite(app({ status: 503 }), 1);
		startVisitors(site, [busy]);
		await site.run(8);
		site.application = app(ok);
		await site.run(30);

		expect(site.statusChanges).toEqual([]);
	});

	it("gets a warning if its only caller has failed for five minutes, which a new version ends", async () => {
		const site = new SimulatedSite(app(ok, { "/v1": error }), 1);
		const stop = startVisitors(site, [[1, 10_000, "/v1"]]);
		await site.run(330);
		stop();
		expect(site.problem).toMatchObject({ isDown: false, text: expect.stringContaining("mostly /v1") });

		site.replaceInstances();
		await site.run(10);
		expect(site.status).toBe("all right");
	});

	it("names a client that is too few for a problem, until a request succeeds", async () => {
		const site = new SimulatedSite(app(ok, { "/v1": error }), 1);
		const stop = startVisitors(site, [[1, 3_000, "/v1"]]);
		await site.run(10);
		expect(site.failingClients).toBeUndefined();

		await site.run(20);
		stop();
		await site.run(600);
		expect([site.statusChanges, site.failingClients?.length]).toEqual([[], 1]);

		site.visit("ada", "/");
		await site.run(10);
		expect(site.failingClients).toBeUndefined();
	});

	it("is down while its forward auth fails, but not for one visitor's failed logins", async () => {
		const site = new SimulatedSite(app(ok), 1);
		startVisitors(site, [[5, 2_000, "/"], scanner]);
		site.login = (client) => (client === "1.0" ? 500 : 302);
		await site.run(120);
		expect(site.statusChanges).toEqual([]);

		site.login = () => 503;
		await site.run(30);
		expect(site.problem).toMatchObject({ isDown: true, text: expect.stringContaining("forward auth") });

		site.login = () => 302;
		await site.run(10);
		expect(site.status).toBe("all right");
	});
});

describe("a probe that fails because the application needs a login header", () => {
	const needsHeader = (loggedIn: Application) => withLogin(app(error), loggedIn);

	it.each([8_000, 45_000])("is only a warning after a request that succeeds in %d ms", async (ms) => {
		const site = new SimulatedSite(needsHeader(app({ status: 200, ms })), 1);
		site.visit("ada", "/report");
		await site.run(600);

		expect(site.statusChanges.map(({ status }) => status)).toEqual(["warning"]);
		expect(site.problem?.text).toContain("ROUTE_PROBE");

		site.application = app(error);
		startVisitors(site, [[1, 5_000, "/report"]]);
		await site.run(30);
		expect(site.status).toBe("down");
	});

	it("is only a warning after one user has met a broken page", async () => {
		const site = new SimulatedSite(needsHeader(app(ok, { "/bug": error })), 1);
		const stop = startVisitors(site, [[3, 1_000, "/item"]]);
		await site.run(30);
		stop();
		for (let retry = 0; retry < 3; retry++) site.visit("ada", "/bug");
		await site.run(600);

		expect(site.statusChanges.map(({ status }) => status)).toEqual(["warning"]);
	});

	it("does not hide a hang", async () => {
		const site = new SimulatedSite(needsHeader(app(hang)), 1);
		startVisitors(site, [[5, 2_000, "/"]], 10_000);
		await site.run(40);

		expect(site.problem).toMatchObject({ isHang: true, text: expect.stringMatching(/got no response/) });
	});
});

describe("a redirect loop", () => {
	it("is a failure where the page has worked before", async () => {
		const site = new SimulatedSite(app(ok, { "/old": error }), 1);
		startVisitors(site, [scanner]);
		await site.run(10);

		site.application = redirecting({ status: 302, location: "/" }, error);
		await site.run(90);
		expect(site.problem).toMatchObject({ isDown: true, text: expect.stringContaining("GET / redirects in a loop") });
	});
});

describe("a visitor who leaves", () => {
	it("counts as an error after waiting, but not after a long poll", async () => {
		const site = new SimulatedSite(withLogin(app(ok), app(hang, { "/poll": { status: 200, ms: 15_000 } })), 1);
		site.visit("ada", "/poll");
		await site.run(20);

		site.visit("ada", "/poll", 8_000);
		site.visit("ada", "/events", 50_000);
		site.visit("ada", "/", 1_500);
		await site.run(60);
		expect(site.traffic.Errors).toBe(0);

		site.visit("ada", "/", 8_000);
		await site.run(15);
		expect(site.traffic.Errors).toBe(1);
	});

	it.each([
		["now and then", 150_000, 60_000],
		["often, among many successes", 20_000, 1_500],
	])("%s is no hang", async (_, leavesEveryMs, succeedsEveryMs) => {
		const site = new SimulatedSite(app(ok, { "/report": { status: 200, ms: 50_000 } }), 1);
		startVisitors(site, [[5, leavesEveryMs, "/report"]], 6_000);
		startVisitors(site, [[5, succeedsEveryMs, "/item"]]);
		await site.run(1_200);

		expect(site.statusChanges).toEqual([]);
	});

	const slowPage = { "/slow": { status: 200, ms: 50_000 } };
	describe.each<[string, Application, RouteOptions]>([
		["a site", app(ok, slowPage), {}],
		["a site with sticky sessions", app(ok, slowPage), { sticky: true }],
		["an API", app(notFound, { ...slowPage, "/fast": ok }), {}],
		["a site whose probe fails", withLogin(app(error), app(ok, slowPage)), {}],
		["a site without probes", app(ok, slowPage), { probe: false }],
	])("on purpose, at %s,", (_, application, options) => {
		it.each([200, 6_000])("neither ejects a replica nor takes the route down after %d ms", async (patienceMs) => {
			const [inStep, alone] = [new SimulatedSite(application, 2, options), new SimulatedSite(application, 2, options)];
			startVisitors(inStep, [[1, 250, "/slow", "/fast"]], patienceMs);
			startVisitors(alone, [[5, 500, "/slow"]], patienceMs);

			for (const site of [inStep, alone]) {
				await site.run(60);
				expect([site.statusChanges.filter(({ status }) => status === "down"), ejections(site)]).toEqual([[], 0]);
			}
		});
	});
});

describe("an instance", () => {
	it.each([1, 20])("is ejected if it hangs for %d clients, although its probe works", async (clients) => {
		const site = new SimulatedSite(firstIs(withLogin(app(ok), app(hang)), app({ status: 200, ms: 200 })), 2);
		startVisitors(site, [[clients, 110, "/item"]], 10_000);
		await site.run(10);

		expect([site.status, ejections(site)]).toEqual(["ejected", 1]);
	});

	it.each([0.05, 1, 60])(
		"is ejected within three failures at %d requests a second, and has no relapse",
		async (rate) => {
			const site = new SimulatedSite(firstIs(app(error), app(ok)), 3);
			startVisitors(site, [[20, 1_000 / rate, "/item"]]);
			await site.run(100);
			expect([site.status, ejections(site)]).toEqual(["ejected", 1]);
			expect(site.failures).toBeLessThanOrEqual(3);

			site.application = app(ok);
			await site.run(61);
			expect(site.status).toBe("all right");
		},
	);

	it.each([
		["hangs", app(hang)],
		["has begun to return 404", app(notFound)],
	])("stays ejected while it %s", async (_, later) => {
		const site = new SimulatedSite(firstIs(app(error), app(ok)), 2);
		startVisitors(site, [busy]);
		await site.run(2);
		site.application = firstIs(later, app(ok));
		await site.run(100);
		expect([site.status, ejections(site)]).toEqual(["ejected", 1]);

		site.application = app(ok);
		await site.run(75);
		expect(site.status).toBe("all right");
	});

	it.each<[string, Application]>([
		["is slow", app({ status: 200, ms: 400 })],
		["is very slow", app({ status: 200, ms: 5_000 })],
		["fails at some paths", app(error, { "/item": ok })],
	])("that %s is not ejected in favour of one that returns 404", async (_, better) => {
		const site = new SimulatedSite(firstIs(better, app(notFound)), 2);
		startVisitors(site, [busy, [20, 470, "/other"]]);
		await site.run(60);

		expect(ejections(site)).toBe(0);
	});
});

describe("probes", () => {
	it("are not sent to a healthy site, whether it is idle or busy", async () => {
		const site = new SimulatedSite(app(ok, { "/old": notFound }), 2);
		await site.run(600);
		startVisitors(site, [busy, scanner]);
		await site.run(60);

		expect(site.probes).toBe(0);
	});

	it.each([
		["one client", 1, 12],
		["ever new clients", 100_000, 65],
	])("are not multiplied by the errors of %s, and end with them", async (_, clients, probesMax) => {
		const site = new SimulatedSite(app(ok, { "/old": error }), 1);
		const stop = startVisitors(site, [[clients, 100, "/old"]]);
		await site.run(300);
		stop();
		await site.run(600);

		expect(site.probes).toBeLessThanOrEqual(probesMax);
	});
});
