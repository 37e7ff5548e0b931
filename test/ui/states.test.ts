import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { createClient } from "../../client/index.ts";
import type { Announcement, RouteInstanceReport } from "../../protocol/api/index.ts";
import { incidentKey, incidentNote } from "../../protocol/routes/incidents.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { expectAccessible, openBrowser, savePicture, type UiBrowser } from "./browser.ts";

const host = newHost();
const client = createClient({ address: `${host}:8500` });
const Address = "http://localhost/demo";
const Traffic = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };

let agent: DevAgent;
let ui: UiBrowser;

const row = (page: Page, name: RegExp) => page.getByRole("row", { name });

function register(Name: string, ID: string, fields = {}) {
	const Check = { CheckID: ID, Name: "http", TTL: "1h", Status: "passing" } as const;
	return client.agent.registerService({ ID, Name, Port: 8000 + ID.charCodeAt(ID.length - 1), Check, ...fields });
}

const StartedAt = new Date().toISOString();
let timer: NodeJS.Timeout | undefined;

/** Keeps announcing a tool until the test ends, or announces it again. */
async function announce({ Name = "disco-template", ...fields }: Partial<Announcement>): Promise<void> {
	const tool = { Name, ID: "1", Host: "edge", Version: "", StartedAt };
	const send = () => client.consumers.announce({ ...tool, Ready: true, Summary: "", Files: [], ...fields });
	await send();
	clearInterval(timer);
	timer = setInterval(() => void send(), 10_000);
	onTestFinished(async () => {
		clearInterval(timer);
		// An announcement is valid for 30 seconds, during which the next test would see its problems.
		await client.consumers.announce({ ...tool, Ready: true, Summary: "", Files: [] });
	});
}

function announceRoute(
	Service: string,
	Cause: "ejected" | "check-failing" | undefined,
	odd: Readonly<Record<string, Partial<RouteInstanceReport>>>,
) {
	const Instances = Object.entries(odd).map(
		([ID, fields]): RouteInstanceReport => ({
			ID,
			Node: "n1",
			Address: "",
			State: "ready",
			Problem: "",
			Traffic,
			...fields,
		}),
	);
	const Problems = Instances.flatMap(({ ID, Problem }) => (Problem === "" ? [] : `${ID}@n1: ${Problem}`));
	const route = { Address, Port: 8080, Service, Options: [], Traffic, Ready: 1 };
	const state = Cause === undefined ? ({ State: "ok" } as const) : ({ State: "degraded", Cause } as const);
	return announce({ Routes: [{ ...route, ...state, Total: Instances.length, Problems, Instances }] });
}

beforeAll(async () => {
	agent = await startDevAgent(discoWords, host, ["-node=n1"]);
	ui = await openBrowser(host);
});

afterAll(async () => {
	client.close();
	await ui?.close();
	await agent?.stop();
});

it("shows an ejected instance on every page, and links to the balancer's port", async () => {
	for (const id of ["api-1", "api-2"]) await register("api", id);
	const ejected = { State: "draining", Ejected: true, Problem: "ejected: it failed 9 of 10 requests" } as const;
	await announceRoute("api", "ejected", { "api-1": {}, "api-2": ejected });

	const page = await ui.open("dc1/routes");
	expect(await page.getByRole("link", { name: "http://localhost/demo" }).getAttribute("href")).toBe(
		"http://localhost:8080/demo",
	);
	await page.getByRole("link", { name: "api", exact: true }).click();
	await page.getByText("1 of 2 ejected").waitFor();
	await row(page, /Ejected api-2.*Ejected: it failed 9 of 10 requests/).waitFor();
	await expectAccessible(page);
	await savePicture(page, "ejected");

	await page.getByRole("button", { name: "Details of api-1@n1" }).click();
	await page.getByRole("button", { name: "Drain api-1@n1" }).click();
	await page.getByText("No instances of api remain for its clients.").waitFor();
	await page.getByLabel("Type api to continue").waitFor();

	await ui.open("dc1/services");
	await row(page, /api 1 of 2 ejected/).waitFor();
	await ui.open("dc1/services?status=ejected");
	await row(page, /api 1 of 2 ejected/).waitFor();
	await ui.open("dc1/nodes/n1");
	await row(page, /Ejected api-2/).waitFor();
	await ui.leave();
});

it("keeps an ejection on the bars of its instance after it has ended", async () => {
	for (const id of ["pay-1", "pay-2"]) await register("pay", id);
	const ejected = { State: "draining", Ejected: true, Problem: "ejected: it failed 9 of 10 requests" } as const;
	await announceRoute("pay", "ejected", { "pay-1": {}, "pay-2": ejected });
	const page = await ui.open("dc1/services/pay");
	await row(page, /pay-2.*Ejected from .* until now/).waitFor();
	// The leader must have recorded the ejection before it ends.
	const recorded = async () =>
		(await fetch(`http://${host}:8500/v1/kv/${encodeURI(incidentKey({ Address }))}?raw`)).text();
	await expect.poll(recorded, { timeout: 30_000 }).toContain("pay-2");

	await announceRoute("pay", undefined, { "pay-1": {}, "pay-2": {} });
	await row(page, /pay-2.*Ejected from.*Healthy from.*Healthy for.*after an ejection/).waitFor();
	expect(await row(page, /pay-1/).textContent()).not.toContain("Ejected");
	await expectAccessible(page);
	await savePicture(page, "past ejection");

	await ui.open("dc1/nodes/n1");
	await row(page, /pay-2.*Ejected from.*after an ejection/).waitFor();

	await page.route("**/v1/**", (route) => route.abort());
	await row(page, /pay-2.*Unknown since/).waitFor();
	// By the next failed poll, the page has reacted to the outage.
	await page.waitForEvent("requestfailed", (request) => request.url().includes("disco/verdict"));
	expect(await row(page, /pay-2/).textContent()).toContain("Ejected from");

	await page.unrouteAll({ behavior: "wait" });
	await page.getByRole("link", { name: "Overview" }).click();
	await page.getByRole("link", { name: /^Traffic/ }).waitFor();
	await page.route("**/v1/**", (route) => route.abort());
	await page.getByRole("link", { name: /^Traffic.*As of \d/ }).waitFor();
	await ui.leave("ERR_FAILED");
});

/** Holds back the page's requests for these addresses, and returns the function that lets them through. */
async function holdBack(page: Page, addresses: RegExp): Promise<() => Promise<void>> {
	let release = () => {};
	const released = new Promise<void>((resolve) => {
		release = resolve;
	});
	await page.route(addresses, (route) => released.then(() => route.continue()));
	return () => {
		release();
		return page.unrouteAll({ behavior: "wait" });
	};
}

it("shows no instance as healthy before the status with its ejections has arrived", async () => {
	for (const id of ["cart-1", "cart-2"]) await register("cart", id);
	const ejected = { State: "draining", Ejected: true, Problem: "ejected: it failed 9 of 10 requests" } as const;
	await announceRoute("cart", "ejected", { "cart-1": {}, "cart-2": ejected });

	const page = await ui.open("dc1/services/cart");
	const release = await holdBack(page, /disco\/verdict/);
	await page.reload();
	await page.getByRole("heading", { name: "Used by" }).waitFor();
	await page.waitForResponse(/disco\/consumers/);
	expect(await page.locator("main").textContent()).not.toMatch(/healthy/i);

	await release();
	await row(page, /Ejected cart-2/).waitFor();
	// The page looks for the ejection's record, which the leader may not have written yet.
	await ui.leave("404");
});

it("does not date a new maintenance back while its change is being read", async () => {
	await register("mail", "mail-1");
	const page = await ui.open("dc1/services/mail");
	await row(page, /mail-1.*Healthy from/).waitFor();

	const release = await holdBack(page, /disco\/timeline.*service=mail/);
	await client.agent.serviceMaintenance("mail-1", true);
	await row(page, /mail-1.*In maintenance/).waitFor();
	expect(await row(page, /mail-1/).textContent()).not.toMatch(/In maintenance (from|for)/);

	await release();
	await row(page, /mail-1.*Healthy from.*In maintenance from/).waitFor();
	await ui.leave();
});

it("dates an outage's second cause from its own start", async () => {
	const times = { Since: "2020-05-03T12:00:00.000Z", ChangedAt: "2020-05-04T12:00:00.000Z" };
	const key = `v1/kv/${incidentKey({ Address: "two.test" })}`;
	for (const event of [
		{ Since: times.Since, Text: "first cause" },
		{ ...times, Text: "second cause" },
	]) {
		const query = new URLSearchParams({ note: incidentNote({ State: "down", ...event }) });
		await fetch(`${ui.root}${key}?${query}`, { method: "PUT", body: event.Text });
	}

	const page = await ui.open("dc1/changes");
	await row(page, /two.test.*Down since 3 May 2020.*first cause/).waitFor();
	await row(page, /two.test.*Still down, new cause at 4 May 2020.*second cause/).waitFor();
	await ui.leave();
});

it("does not show a service as healthy while one of its containers keeps crashing", async () => {
	await register("jobs", "jobs-1");
	const Instances = [{ Service: "jobs", ID: "jobs-2" }];
	const crash = {
		Code: "crash-loop",
		Text: "container jobs-2 keeps crashing",
		Container: "jobs-2",
		Instances,
	} as const;
	await announce({ Name: "disco-registrator", Problems: [crash] });

	const page = await ui.open("dc1/services?status=problem");
	await row(page, /jobs Crash loop container jobs-2 keeps crashing/).waitFor();
	await page.getByRole("link", { name: "jobs", exact: true }).click();
	await page.getByText("Crash loop: container jobs-2 keeps crashing").waitFor();
	expect(await page.getByRole("main").innerText()).not.toContain("1 of 1 healthy");
	await savePicture(page, "crash loop");

	await ui.open("");
	await row(page, /jobs-2 on edge container/).waitFor();
	await ui.leave();
});

it("shows an instance as starting on every page, until it fails without output", async () => {
	for (const id of ["shop-1", "shop-3", "shop-4"]) await register("shop", id);
	await register("shop", "shop-2", { Check: { CheckID: "shop-2", TTL: "1h" } });
	await client.agent.serviceMaintenance("shop-3", true, { reason: "new disk" });
	await client.agent.serviceMaintenance("shop-4", true, { reason: "draining until 2020-05-03T12:00:00.000Z" });
	const starting = { State: "critical", Problem: "it is starting, and a check has no result yet" } as const;
	const draining = { State: "draining" } as const;
	await announceRoute("shop", "check-failing", {
		"shop-1": {},
		"shop-2": starting,
		"shop-3": draining,
		"shop-4": draining,
	});

	const page = await ui.open("dc1/routes");
	await page.getByRole("button", { name: "Details of http://localhost/demo" }).click();
	for (const hasText of [/shop-2.* Starting/, /shop-3.* In maintenance/, /shop-4.* Draining/])
		await page.getByRole("listitem").filter({ hasText }).waitFor();
	expect(await page.getByRole("main").innerText()).not.toContain("is failing");
	await savePicture(page, "starting route");

	await ui.open("");
	await page.getByRole("heading", { level: 1, name: /^A service is starting/ }).waitFor();
	await ui.open("dc1/nodes");
	expect(await row(page, /n1/).innerText()).not.toContain("down");

	await ui.open("dc1/services/shop");
	await page.getByText("1 of 4 starting").waitFor();
	await row(page, /shop-4.*Drained at 3 May 2020/).waitFor();
	await client.agent.updateCheck("shop-2", { status: "critical", output: "" });
	await row(page, /Down shop-2/).waitFor();
	await ui.leave();
});

it("says that a service with an instance in maintenance still serves, and shortens the default reason", async () => {
	for (const id of ["mail-1", "mail-2"]) await register("mail", id);
	await client.agent.serviceMaintenance("mail-1", true);

	const page = await ui.open("");
	await page.getByRole("link", { name: /^Services .* 1 with maintenance/ }).waitFor();
	await ui.open("dc1/services/mail");
	await row(page, /mail-1.*In maintenance.*no reason given/).waitFor();
	await ui.leave();
});

it("lists every failure with its own cause", async () => {
	const set = (id: string, output = "") =>
		client.agent.updateCheck(id, { status: output ? "critical" : "passing", output });
	for (const id of ["job-1", "job-2", "job-3"]) await register("job", id);
	for (const cause of ["no disk", "no memory", "no disk"]) {
		await set("job-1", cause);
		await set("job-1");
	}
	await set("job-2", "no queue");
	await set("job-3", "no database");

	const page = await ui.open("dc1/changes?service=job&kind=check");
	await row(page, /job-3.*no database/).waitFor();
	const rows = await row(page, /job-/).allInnerTexts();
	expect(rows.map((text) => /no \w+|→ healthy/.exec(text)?.[0])).toEqual([
		...["no database", "no queue"],
		...["→ healthy", "no disk", "→ healthy", "no memory", "→ healthy", "no disk"],
	]);
	await ui.leave();
});

it("removes the row of the last instance, and shows the gap when it returns", async () => {
	await register("cron", "cron-1", { Check: undefined });
	const page = await ui.open("dc1/services/cron");
	await row(page, /cron-1/).waitFor();

	await client.agent.deregisterService("cron-1");
	await page.getByText("The last instance left at").waitFor();
	expect(await row(page, /cron-1/).count()).toBe(0);

	await register("cron", "cron-1", { Check: undefined });
	await row(page, /cron-1.*Healthy from.*Not registered from.*after a gap/).waitFor();
	await savePicture(page, "gap");
	await ui.leave();
});

it("shows each instance's weight, and which files use it", async () => {
	await register("web", "web-1", { Tags: ["blue"], Weights: { Passing: 5, Warning: 1 } });
	await register("web", "web-2");
	const file = {
		Name: "",
		Destination: "/etc/haproxy.cfg",
		WaitsFor: [],
		ChangedAt: "",
		Cause: "",
		Error: "",
		Diff: "",
	};
	const Uses = [{ Kind: "service", Name: "web", Tag: "blue" }] as const;
	await announce({ Files: [{ ...file, State: "rendered", Uses, LeftOut: [] }] });

	const page = await ui.open("dc1/services/web");
	await row(page, /web-1.*:\d+ 5 /).waitFor();
	for (const id of ["web-1", "web-2"]) await page.getByRole("button", { name: `Details of ${id}` }).click();
	await page.getByText("Used by /etc/haproxy.cfg on edge.").waitFor();
	await page.getByText("Left out of /etc/haproxy.cfg on edge: it lacks the tag blue.").waitFor();
	await savePicture(page, "weights and files");
	await ui.leave();
});

it.each([
	["Unknown", { State: "stale", IsUnknown: true }, "the state of the file is unknown"],
	["Waiting", { State: "rendered", IsHeldBack: true }, "a change to the file is waiting"],
] as const)("does not say which instances a file uses that is %s", async (label, state, reason) => {
	await register("news", "news-1");
	const Uses = [{ Kind: "service", Name: "news" }] as const;
	const texts = { Name: "news.ctmpl", Destination: "/etc/news.conf", ChangedAt: "", Cause: "", Error: "", Diff: "" };
	await announce({ Files: [{ ...texts, ...state, WaitsFor: [], Uses, LeftOut: [] }] });

	const page = await ui.open("dc1/tools");
	await page.getByRole("listitem").filter({ hasText: "/etc/news.conf" }).getByText(label).waitFor();
	await ui.open("dc1/services/news/instances/n1/news-1");
	await page.getByText(`Perhaps used by /etc/news.conf on edge: ${reason}`).waitFor();
	await ui.leave();
});

it("tells the holders of a semaphore from its waiters, and dates a lock by its acquisition", async () => {
	await using _first = await client.semaphore("jobs", 2);
	await using second = await client.semaphore("jobs", 2);
	const waiting = client.semaphore("jobs", 2, { name: "third" });

	const session = await client.session.create({ Name: "old" });
	const page = await ui.open("dc1/locks");
	await row(page, /jobs.*Waiting: third/).waitFor();
	expect(await row(page, /jobs.*Release/).count()).toBe(2);

	await client.kv.put("leader", "", { acquire: session });
	const { Entries } = (await (await fetch(`http://${host}:8500/v1/disco/timeline?kind=lock&key=leader`)).json()) as {
		Entries: { Time: string }[];
	};
	expect(
		await row(page, /leader.*old/)
			.locator("time")
			.getAttribute("datetime"),
	).toBe(Entries[0]?.Time);
	await savePicture(page, "semaphore");

	await second.release();
	await using _third = await waiting;
	await row(page, /jobs.*third.*Release/).waitFor();
	await ui.leave("404");
});
