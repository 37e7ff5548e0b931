import { describe, expect, it } from "vitest";
import type { Application, Reply, SimulatedSite } from "../../balancer/traffic/testing/simulated-site.ts";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { deploy } from "./deployment.ts";
import { pinOutcomes, RecordedSite } from "./outcomes.ts";

// Every harmless visitor meets every fault, and none, on a quiet and a busy site. A test without an expectation has
// only its line in golden/table.txt, where bad outcomes are pinned too.

const error: Reply = { status: 500 };
const hang: Reply = { status: 200, ms: Infinity };

interface Visitor {
	readonly clients: number;
	readonly everyMs: number;
	/** The application's response, which no fault changes. */
	readonly reply: Reply;
	readonly patienceMs?: number;
	/** The number of requests in one visit; unlimited by default. */
	readonly requests?: number;
	/** If it arrived only with the new version, its requests would look exactly like a fault of that version. */
	readonly needsBaseline?: true;
}

const visitors: Readonly<Record<string, Visitor | undefined>> = {
	"nobody else": undefined,
	"a search box": { clients: 1, everyMs: 200, requests: 8, patienceMs: 200, reply: { status: 200, ms: 400 } },
	"many search boxes": { clients: 5, everyMs: 500, patienceMs: 1_500, reply: { status: 200, ms: 2_000 } },
	"impatient webhooks": { clients: 3, everyMs: 700, patienceMs: 3_000, reply: { status: 200, ms: 4_000 } },
	"a scanner": { clients: 1, everyMs: 400, reply: { status: 404 } },
	"a fast scanner": { clients: 1, everyMs: 20, requests: 300, reply: { status: 404 } },
	"a scanner that gets 500": { clients: 1, everyMs: 3_000, reply: error, needsBaseline: true },
	"a page that asks for old files": { clients: 1, everyMs: 10, requests: 30, reply: { status: 404 } },
	"refused uploads": { clients: 4, everyMs: 500, reply: { status: 413 } },
	"slow reports": { clients: 3, everyMs: 4_000, reply: { status: 200, ms: 20_000 } },
	"long polls": { clients: 5, everyMs: 5_000, reply: { status: 200, ms: 25_000 } },
	"long polls that the client ends": {
		clients: 5,
		everyMs: 6_000,
		patienceMs: 30_000,
		reply: hang,
		needsBaseline: true,
	},
	"one slow export": { clients: 1, everyMs: 1_000, requests: 1, reply: { status: 200, ms: 16_000 } },
	streams: { clients: 10, everyMs: 1_000, reply: { status: 200, isStream: true } },
};

interface Fault {
	readonly reply: (path: string, isProbe: boolean) => Reply | false;
	readonly status: SimulatedSite["status"];
}

const faults: Readonly<Record<string, Fault>> = {
	"every page fails": { reply: () => error, status: "down" },
	"every page hangs": { reply: () => hang, status: "down" },
	"the API fails": { reply: (path) => path.startsWith("/api/") && error, status: "warning" },
	"the API hangs": { reply: (path) => path.startsWith("/api/") && hang, status: "warning" },
	"every page hangs after the login": { reply: (_, isProbe) => !isProbe && hang, status: "warning" },
	"every user is refused": { reply: (_, isProbe) => !isProbe && { status: 403 }, status: "all right" },
};

const page = ["/", "/app.js", "/api/me", "/api/orders", "/api/news"];

describe.each([
	["quiet", 4_000],
	["busy", 500],
])("on a %s site", (_, pageEveryMs) => {
	describe.each(Object.entries(visitors))("with %s", (_, visitor) => {
		const application =
			(fault?: Fault): Application =>
			(path, _replica, isProbe) =>
				(path === "/other" ? visitor?.reply : fault?.reply(path, isProbe)) || { status: 200 };

		function arrive(site: SimulatedSite): () => void {
			if (visitor === undefined) return () => {};

			const stop = site.every(visitor.everyMs, (round) => {
				site.visit(`other ${round % visitor.clients}`, "/other", visitor.patienceMs);
				if (round + 1 === visitor.requests) stop();
			});
			return stop;
		}

		function startSite() {
			const site = new RecordedSite(application(), 1);
			const stopUsers = site.every(pageEveryMs, (round) => {
				for (const path of page) site.visit(`user ${round % 5}`, path, round % 4 === 0 ? 35_000 : 8_000);
			});
			return { site, stopUsers, leave: arrive(site) };
		}

		it("a good version stays, and the status is silent", async () => {
			const { site } = startSite();
			await site.run(70);

			expect(await deploy(site, () => {})).toBeUndefined();
			await site.run(30);
			expect(site.statusChanges).toEqual([]);
		});

		const returnVerb = visitor?.needsBaseline ? "is judged" : "stays";
		for (const users of ["stay", "have left"])
			it(`a good version ${returnVerb} if that visitor returns during the watch, and the users ${users}`, async () => {
				const { site, stopUsers, leave } = startSite();
				await site.run(6);
				leave();
				await site.run(50);
				// A scanner that arrives just as the last user leaves looks like a version that refuses its users.
				if (users === "have left") stopUsers();
				await site.run(120);

				const failure = await deploy(site, () => site.clock.after(4_500, () => arrive(site)));
				await site.run(60);
				if (!visitor?.needsBaseline) expect([failure, site.statusChanges]).toEqual([undefined, []]);
			});

		describe.each(Object.entries(faults))("if %s", (_, fault) => {
			it(`the status is "${fault.status}", until the repair`, async () => {
				const { site } = startSite();
				await site.run(40);

				site.application = application(fault);
				await site.run(75);
				expect(site.status).toBe(fault.status);

				site.application = application();
				for (let tries = 0; tries < 25 && site.status !== "all right"; tries++) await site.run(15);
				expect(site.status).toBe("all right");
			});

			// A known issue: 4xx responses decide nothing on a route that already had many.
			const isRefused = visitor !== undefined && Math.floor(visitor.reply.status / 100) === 4;
			const isKnownIssue = isRefused && fault === faults["every user is refused"];

			it(isKnownIssue ? "the version is judged" : "the version is rolled back", async () => {
				const { site } = startSite();
				await site.run(70);

				const failure = await deploy(site, () => Object.assign(site, { application: application(fault) }));
				if (!isKnownIssue) expect(failure).toBeDefined();
			});
		});
	});
});

it("one slow response does not excuse a later hang whose clients give up sooner", async () => {
	const site = new RecordedSite((path) => ({ status: 200, ms: path === "/export" ? 7_000 : 10 }), 1);
	site.visit("ada", "/export");
	site.every(1_000, (round) => {
		for (const path of ["/", "/api"]) site.visit(`user ${round % 5}`, path, 8_000);
	});
	await site.run(70);

	const application: Application = (path) => (path === "/api" ? hang : { status: 200 });
	expect(await deploy(site, () => Object.assign(site, { application }))).toMatch(/unanswered/);
	await site.run(30);
	expect(site.status).toBe("warning");
});

it("a hang ends with its repair, although nobody asks for the same pages again", async () => {
	const site = new RecordedSite(() => ({ status: 200 }), 1);
	site.every(1_000, (round) => site.visit(`user ${round % 5}`, `/orders/${round}`, 8_000));
	await site.run(40);

	site.application = (path) => (path === "/" ? { status: 200 } : hang);
	await site.run(75);
	expect(site.status).toBe("warning");

	site.application = () => ({ status: 200 });
	await site.run(600);
	expect(site.status).toBe("all right");
});

it.each([
	[25_000, undefined],
	[Infinity, expect.stringContaining("unanswered")],
])("five requests of %d ms arrive at a route that has never had a slow one", async (ms, failure) => {
	const site = new RecordedSite((path) => ({ status: 200, ms: path === "/poll" ? ms : 10 }), 1);
	site.every(2_000, () => site.visit("ada", "/"));
	await site.run(70);

	const openTabs = () => {
		for (let tab = 0; tab < 5; tab++) site.visit("ada", "/poll");
	};
	expect(await deploy(site, openTabs)).toEqual(failure);
});

it("a version that refuses its users fails, even if no page was loaded while it started", async () => {
	const site = new RecordedSite(() => ({ status: 200 }), 1);
	site.every(7_000, () => {
		for (const path of [...page, ...page]) site.visit("ada", path);
	});
	await site.run(141);

	expect(await deploy(site, () => Object.assign(site, { application: () => ({ status: 403 }) }))).toMatch(/4xx/);
});

describe("with random visitors", () => {
	/** Starts five users, who together send a request every two seconds on average. */
	function startQuietSite(application: Application, visit: (site: SimulatedSite, user: string, draw: number) => void) {
		const random = fakeRandom(1);
		const site = new RecordedSite(application, 1);
		site.every(500, () => {
			if (random.next() < 0.25) visit(site, `user ${Math.floor(5 * random.next())}`, random.next());
		});
		return site;
	}

	const startWithErrors = (share: number) =>
		startQuietSite(
			(path) => (path === "/bug" ? error : { status: 200 }),
			(site, user, draw) => site.visit(user, draw < share ? "/bug" : "/"),
		);

	it("a few percent of errors do not reach a tenth by chance", async () => {
		const site = startWithErrors(0.04);
		await site.run(3_600);
		expect(site.statusChanges).toEqual([]);
	});

	it.each([
		[0.15, 600],
		[0.4, 90],
	])("a share of %d gets a warning within %d s", async (share, seconds) => {
		const site = startWithErrors(share);
		await site.run(seconds);
		expect(site.statusChanges[0]?.status).toBe("warning");
	});

	it.each([25_000, 48_000])("users may leave pages that have a long poll of %d ms", async (pollMs) => {
		const site = startQuietSite(
			(path) => ({ status: 200, ms: path === "/poll" ? pollMs : 10 }),
			(site, user, draw) => site.visit(user, draw < 0.5 ? "/poll" : "/", 100_000 * draw),
		);
		site.visit("ada", "/poll");
		await site.run(1_200);
		expect(site.statusChanges).toEqual([]);
	});
});

describe.each([2, 3, 8, 35])("with callers who give up after %d s", (patienceSeconds) => {
	const slow: Reply = { status: 200, ms: 4_000 };
	const accounts = Array.from({ length: 20 }, (_, account) => `/hooks/account-${account}`);

	describe.each([
		["an API with three paths hangs", ["/api/me", "/api/orders", "/api/news"], { status: 200 }, hang],
		["/graphql hangs", ["/graphql"], { status: 200 }, hang],
		["a webhook with one path always takes 4 s", ["/hook"], slow, slow],
		["a webhook with a path for each account always takes 4 s", accounts, slow, slow],
	])("if %s", (_, paths, before, after) => {
		const application =
			(reply: Reply): Application =>
			(path) =>
				path === "/" ? { status: 200 } : reply;

		async function startSite() {
			const site = new RecordedSite(application(before), 1);
			site.every(4_000, () => site.visit("ada", "/"));
			site.every(500, (round) =>
				site.visit(`caller ${round % 5}`, paths[round % paths.length] ?? "", 1_000 * patienceSeconds),
			);
			await site.run(70);
			return site;
		}

		it("the status is judged", async () => {
			const site = await startSite();
			site.application = application(after);
			await site.run(120);
		});

		it("the version is judged", async () => {
			const site = await startSite();
			await deploy(site, () => Object.assign(site, { application: application(after) }));
		});
	});
});

pinOutcomes("table.txt");
