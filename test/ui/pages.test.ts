import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { buildStatus } from "../../status/status.ts";
import { healthy } from "../../status/testing/facts.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { expectAccessibleIfLong, goWithKeys, inEachView, openBrowser, savePicture, type UiBrowser } from "./browser.ts";

const host = newHost();

let agent: DevAgent;
let ui: UiBrowser;

/** Registers an instance with a check. */
const register = (id: string, status: "passing" | "critical", output: string, service = "web") =>
	agent.client.catalog.register({
		Node: `node-${id}`,
		Address: "10.0.0.7",
		NodeMeta: { rack: `r-${id}` },
		Service: { ID: id, Service: service, Port: 8080, Tags: [`tag-${service}`], Meta: { team: `of-${service}` } },
		Checks: [{ CheckID: `http-${id}`, Name: "GET /health", ServiceID: id, Status: status, Output: output }],
	});

/** Registers `payments` and many other services, in few requests. */
async function registerMany(count: number): Promise<void> {
	const perRequest = 100;
	const names = ["payments", ...Array.from({ length: count - 1 }, (_, at) => `many-${at + 1}`)];
	for (let at = 0; at < count; at += perRequest) {
		const services = names.slice(at, at + perRequest).map((name) => ({
			Service: { Verb: "set", Node: "node-db-1", Service: { ID: name, Service: name } },
		}));
		const response = await fetch(`http://${host}:8500/v1/txn`, { method: "PUT", body: JSON.stringify(services) });
		expect(response.status).toBe(200);
	}
}

const row = (page: Page, name: string | RegExp) => page.getByRole("row", { name });
const filter = (page: Page) => page.getByRole("searchbox");

describe("services and nodes in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host);
		for (let at = 1; at <= 10; at++) await register(`web-${at}`, "passing", "200 OK");
		await register("web-11", "critical", "503\n<img src=x onerror=alert(1)>");
		await register("web-12", "critical", "503\nthe database is locked");
		await register("db-1", "passing", "", "db");
		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		await agent?.stop();
	});

	inEachView(
		"task 1: why is web unhealthy",
		() => ui,
		"dc1/services",
		async (page) => {
			await row(page, /web .*10 of 12 healthy/)
				.getByRole("link", { name: "web" })
				.click();
			await page.getByRole("heading", { name: "web" }).waitFor();
			await page.getByText("the database is locked").waitFor();
			await page.getByText("<img src=x onerror=alert(1)>").waitFor();
			expect(await page.getByRole("img", { name: "Down" }).count()).toBe(2);
			const heights = await Promise.all(
				(await page.getByRole("row").all()).map(async (each) => (await each.boundingBox())?.height ?? 0),
			);
			// An expanded instance leaves room for the others.
			expect(Math.max(...heights)).toBeLessThan(200);
		},
	);

	inEachView(
		"filters and selects nodes",
		() => ui,
		"dc1/nodes?filter=rack%3Dr-web-1",
		async (page) => {
			await row(page, /node-web-12/).waitFor();
			expect(await page.getByRole("row").count()).toBeLessThanOrEqual(5);
			await page.getByRole("checkbox", { name: "Select node-web-12" }).click();
			await page.getByRole("button", { name: "Copy as JSON" }).waitFor();
			await page.getByText("Showing 4 of 14").waitFor();
		},
	);

	inEachView(
		"shows a node",
		() => ui,
		"dc1/nodes/node-web-12/health-checks",
		async (page) => {
			await page.getByRole("heading", { name: "node-web-12" }).waitFor();
			await page.getByRole("link", { name: "web-12@node-web-12", exact: true }).waitFor();
			await page.getByText("r-web-12").waitFor();
		},
	);

	it("opens the instance of one of Consul's URLs below the prefix, and follows changes", async () => {
		const page = await ui.open("dc1/services/web/instances/node-web-3/web-3/health-checks");
		await page.getByRole("button", { name: "Details of web-3", expanded: true }).waitFor();
		await register("web-3", "critical", "gone\nfor good");
		await row(page, /^Down web-3/).waitFor();
		await page.getByText("for good").waitFor();
		await register("web-3", "passing", "200 OK");
		await row(page, /^Healthy web-3/).waitFor();
		// Clicking anywhere on the row expands it, even on its address.
		await row(page, /^Healthy web-4/)
			.getByText("10.0.0.7:8080")
			.click();
		await page.getByRole("button", { name: "Deregister web-4" }).waitFor();
		await ui.leave();
	});

	it("finds services by tag, node and metadata, and says when nothing matches", async () => {
		const page = await ui.open("dc1/services?tag=tag-db");
		await row(page, /^Select db/).waitFor();
		expect(await row(page, /web/).count()).toBe(0);

		await page.getByRole("button", { name: "More filters" }).click();
		await page.getByRole("combobox", { name: "Tag" }).selectOption("Any");
		await page.keyboard.press("Escape");
		await filter(page).fill("node-web-12");
		await row(page, /^Select db/).waitFor({ state: "detached" });
		await row(page, /^Select web/).waitFor();
		await filter(page).fill("team=of-db");
		await row(page, /^Select web/).waitFor({ state: "detached" });
		await row(page, /^Select db/).waitFor();
		await filter(page).fill("nothing");
		await page.getByText("Nothing matches the filter.").waitFor();
		await expectAccessibleIfLong(page);
		await page.getByRole("button", { name: "Clear filter" }).click();
		await row(page, /^Select db/).waitFor();
		await ui.leave();
	});

	it("says what was removed, and what does not exist", async () => {
		await register("old-1", "passing", "fine", "old");
		const page = await ui.open("dc1/services/old/instances");
		await row(page, /^Healthy old-1/).waitFor();
		await agent.client.catalog.deregister({ Node: "node-old-1" });
		await page.getByText("The last instance left at").waitFor();
		expect(await row(page, /old-1/).count()).toBe(0);
		await expectAccessibleIfLong(page);
		await savePicture(page, "removed service");
		await ui.leave();

		const missing = await ui.open("dc1/nodes/none");
		await missing.getByText("This node does not exist").waitFor();
		await expectAccessibleIfLong(missing);
		await register("none", "passing", "");
		await agent.client.catalog.register({ Node: "none", Address: "10.0.0.9" });
		await missing.getByText("10.0.0.9").waitFor();
		await ui.leave("404");
	});

	it("shows a server that autopilot removed, and its services, on every page", async () => {
		const Removed = new Date().toISOString();
		const Failed = new Date(Date.now() - 3 * 3_600_000).toISOString();
		const LostServers = [
			{ ID: "3", Name: "fra-3", Address: "10.0.0.13:8300", Failed, Removed, Services: ["cron", "db"], Instances: 2 },
		];

		await ui.page.route(/autopilot\/state/, async (route) => {
			await route.fulfill({ json: { ...(await agent.client.operator.autopilotState()), LostServers } });
		});

		await ui.page.route(/disco\/verdict/, async (route) => {
			const { value: summaries } = await agent.client.summaries.briefServices();
			await route.fulfill({ json: buildStatus({ ...healthy, summaries, lostServers: LostServers }, Date.now()) });
		});

		const page = await ui.open("");
		await page.getByRole("heading", { name: "A server is lost, and a service is down" }).waitFor();
		await row(
			page,
			/fra-3 node Server lost Stopped responding and was removed with 2 service instances .cron, db./,
		).waitFor();
		await row(page, /cron service No instance Lost with fra-3/)
			.getByRole("link")
			.click();
		await page.getByText("Server fra-3 is lost.").waitFor();
		await row(page, /Lost instances fra-3/).waitFor();
		await page.getByRole("link", { name: "Nodes" }).click();
		await row(page, /server Healthy .* 0 disco \d/).waitFor();
		await row(page, /fra-3 server Lost/)
			.getByRole("link")
			.click();
		await page.getByRole("button", { name: "Forget fra-3" }).waitFor();
		await page.getByText(/stopped responding 3 h ago/).waitFor();

		await page.keyboard.press("Control+k");
		await page.getByRole("combobox").fill("fra-3");
		await page.getByRole("option", { name: /^Node fra-3/ }).waitFor();
		await page.getByRole("combobox").fill("cron");
		await page.getByRole("option", { name: /^Service cron.*lost with fra-3/ }).waitFor();
		await ui.leave("404");
	});

	it("can be used with the keyboard only", async () => {
		const page = await ui.open("dc1/services");
		await row(page, /^Select web /).waitFor();
		await goWithKeys(page, "n");
		await row(page, /node-web-2/).waitFor();
		await page.keyboard.press("/");
		await page.keyboard.type("node-web-2");
		await row(page, /node-web-1 /).waitFor({ state: "detached" });
		await page.getByRole("link", { name: "node-web-2" }).focus();
		await page.keyboard.press("x");
		await page.getByText("1 selected").waitFor();
		await page.keyboard.press("Enter");
		await page.getByRole("heading", { name: "node-web-2" }).waitFor();
		await page.getByRole("link", { name: "web", exact: true }).waitFor();
		await ui.leave("404");
	});

	it("task 19: find payments among 5,000 services while they change", async () => {
		await registerMany(5_000);
		const page = await ui.open("dc1/services?sort=name");
		const table = page.getByRole("table");
		await row(page, /^Select many-1 /).waitFor();
		expect(Number(await table.getAttribute("aria-rowcount"))).toBeGreaterThan(5_000);

		const drawnMax = 100;
		// The table has 100 rows until it has been painted and measured.
		await eventually("only the rows near the window", async () => (await page.getByRole("row").count()) < drawnMax);
		await page.evaluate("scrollTo(0, document.documentElement.scrollHeight)");
		await row(page, /^Select web /).waitFor();
		expect(await page.getByRole("row").count()).toBeLessThan(drawnMax);

		let changes = 0;
		const changing = new AbortController();

		const changed = (async () => {
			for (; !changing.signal.aborted; changes++) {
				await register(`many-${changes + 2}`, "critical", "gone", `many-${changes + 2}`);
			}
		})();

		await filter(page).fill("payments");
		await row(page, /^Select payments/).waitFor();
		await page.getByText("Showing 1 of").waitFor();
		changing.abort();
		await changed;
		await filter(page).fill("");
		await page.getByRole("button", { name: "More filters" }).click();
		await page.getByRole("combobox", { name: "Sort" }).selectOption("Worst first");
		await row(page, /many-\d+ .*1 of 2 healthy/)
			.first()
			.waitFor();

		expect(changes).toBeGreaterThan(0);
		await ui.leave();
	});
});
