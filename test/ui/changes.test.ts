import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { kvText } from "../../client/index.ts";
import { incidentKey, incidentNote } from "../../protocol/routes/incidents.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { expectAccessibleIfLong, expectTitle, inEachView, openBrowser, type UiBrowser } from "./browser.ts";

const host = newHost();

let agent: DevAgent;
let ui: UiBrowser;

/** Registers an instance of `web` with a check. */
const register = (id: string, status: "passing" | "critical", output: string) =>
	agent.client.catalog.register({
		Node: `node-${id}`,
		Address: "10.0.0.7",
		Service: { ID: id, Service: "web", Port: 8080 },
		Checks: [{ CheckID: `http-${id}`, Name: "GET /health", ServiceID: id, Status: status, Output: output }],
	});

describe("what changed, in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, ["-hcl", 'kv_history = { "" = "10" }']);
		const { client } = agent;
		for (const id of ["web-1", "web-2", "web-3"]) await register(id, "passing", "200 OK");
		await client.kv.put("app/port", "8080");

		// Make one change of each kind: a check, a key and maintenance mode.
		await register("web-3", "critical", "503 <img src=x onerror=alert(1)>");
		await client.kv.put("app/port", "9090");
		await client.agent.registerService({ Name: "api", Port: 9000 });
		await client.agent.serviceMaintenance("api", true, { reason: "kernel update" });
		for (const value of ["hunter1", "hunter2"]) await client.kv.put("app/DB_PASSWORD", value);

		await eventually("the maintenance in the timeline", async () => {
			return (await client.timeline.changes({ search: "kernel update" })).value.Entries.length === 1;
		});

		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		await agent?.stop();
	});

	inEachView(
		"2 What changed in the last hour",
		() => ui,
		"dc1/changes",
		async (page) => {
			const rows = page.getByRole("table", { name: "Changes" }).getByRole("row");
			await rows.filter({ hasText: "Maintenance started" }).waitFor();
			expect(await page.content()).not.toMatch(/>9090</);

			await rows.filter({ hasText: "Changed" }).getByRole("button", { name: "Show values of app/port" }).click();
			await rows.getByText("9090").waitFor();
			const texts = (await rows.allInnerTexts()).map((text) => text.replaceAll(/\s+/g, " "));
			const found = [
				/api.*Maintenance started.*kernel update/,
				/app\/port.*8080 → 9090/,
				/web.*Healthy → down.*503 <img/,
			];
			const places = found.map((each) => texts.findIndex((text) => each.test(text)));

			expect(places.every((place) => place >= 0)).toBe(true);
			expect(places).toEqual(places.toSorted((a, b) => a - b));
		},
	);

	it("opens without a datacenter in the path, and shows an outage with its whole cause", async () => {
		const Text = "GET / returns 500 on <b>shop-1@m1</b>";
		const End = { Kind: "ended", Time: "2030-01-01T10:04:00.000Z" } as const;
		const note = incidentNote({ State: "down", Since: "2030-01-01T10:00:00.000Z", End, Text });
		await agent.client.kv.put(incidentKey({ Address: "shop.test/pay" }), "", { note });

		const page = await ui.open("changes?filter=shop.test/pay");
		const row = page.getByRole("row").filter({ hasText: /shop.test\/pay.*Recovered.*was down for 4 minutes/ });
		await row.getByRole("button", { name: "Details" }).click();
		await page.getByText(Text).waitFor();
		expect(page.url()).toContain("/ui/dc1/changes?");
		await ui.leave();
	});

	inEachView(
		"Overview shows what needs attention",
		() => ui,
		"",
		async (page) => {
			await page.getByRole("heading", { level: 1, name: "A service is degraded" }).waitFor();
			await expectTitle(page, /^A service is degraded.* · Overview · disco$/);
			const problems = page.getByRole("table", { name: "Problems, worst first" });
			await problems.getByRole("row", { name: /Warning web .*2 of 3 healthy 503/ }).waitFor();
			await problems.getByRole("row", { name: /In maintenance api .*kernel update/ }).waitFor();
			const change = page.getByRole("row", { name: /DB_PASSWORD/ }).first();
			await change.waitFor();
			expect(await page.content()).not.toMatch(/hunter\d|Undo|Serf|>consul</);
			await change.getByRole("button", { name: "Show values" }).click();
			await change.getByText("hunter2").waitFor();
			await change.getByRole("button", { name: "Undo" }).waitFor();
			// A link that is half behind the phone's header would count as too small.
			await page.evaluate("scrollTo(0, 0)");
		},
	);

	inEachView(
		"Bars show since when an instance is down",
		() => ui,
		"dc1/services/web",
		async (page) => {
			// Only screen readers get the list of spans.
			const span = page.getByRole("listitem").filter({ hasText: /^Down from .* until now: 503/ });
			await span.first().waitFor({ state: "attached" });
			await page.getByRole("button", { name: "24 hours" }).click();
			await span.first().waitFor({ state: "attached" });
			expect(new URL(page.url()).searchParams.get("time")).toBe("24h");
		},
	);

	it("follows changes, filters them, and takes back the change of a key", async () => {
		const page = await ui.open("dc1/changes");
		const row = (name: RegExp) => page.getByRole("row", { name });
		await agent.client.kv.put("app/color", "red\nblue\n".repeat(20));
		await row(/app\/color Created/).waitFor();

		// Changes that arrive between keystrokes must not reset the field.
		const filter = page.getByRole("searchbox");

		for (const key of "app/port") {
			await filter.press(key, { delay: 50 });
			await agent.client.kv.put("typed", key);
		}
		expect(await filter.inputValue()).toBe("app/port");

		// On a busy machine, part of the text is applied first, and the full text then redraws the list.
		await page.waitForURL(/filter=app%2Fport$/);
		await row(/app\/color/).waitFor({ state: "detached" });
		await row(/web-3/).first().waitFor({ state: "detached" });
		await row(/app\/port Changed/)
			.first()
			.getByRole("button", { name: "Show values" })
			.click();
		await row(/8080 → 9090/)
			.getByRole("button", { name: "Undo the change to app/port" })
			.click();
		await page.getByRole("dialog").getByRole("button", { name: "Undo" }).click();
		await page.getByText("The change to app/port was undone.").waitFor();

		const { value } = await agent.client.kv.get("app/port");
		expect(value && kvText(value)).toBe("8080");
		await page.getByRole("searchbox").fill("nothing like this");
		await page.getByRole("button", { name: "Clear filter" }).click();
		await row(/web-3/).first().waitFor();
		await ui.leave();
	});

	it("says why changes cannot be read, and shows them when they can", async () => {
		const page = await ui.open("");
		const reason = "Permission denied: token lacks permission";
		await page.route(/disco\/timeline/, (route) => route.fulfill({ status: 403, body: reason }));
		await page.getByRole("link", { name: "Changes", exact: true }).click();
		await page.getByRole("alert").filter({ hasText: reason }).waitFor();
		await expectAccessibleIfLong(page);
		await page.unrouteAll();
		await page.getByRole("row", { name: /web-3/ }).first().waitFor();
		await page.getByRole("alert").waitFor({ state: "detached" });
		await ui.leave("403");
	});

	inEachView(
		"says that nothing changed",
		() => ui,
		"dc1/changes?kind=leader",
		(page) => page.getByText("Nothing that matches the filter changed in the last hour.").waitFor(),
	);
});
