import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { expectAccessible, goWithKeys, inEachView, openBrowser, type UiBrowser } from "./browser.ts";

const network = newNetwork();

const host = `${network}.91`;
/** A client at this address may only read. */
const reader = `${network}.92`;
const options = ["-hcl", 'http_config { allow_write_http_from = ["127.0.0.1/32"] }'];

let agent: DevAgent;
let ui: UiBrowser;

const readersUi = (): UiBrowser => ({ ...ui, open: (path, view) => ui.open(path, view, reader) });

const value = '{ "port": 80 }';

const prepare = async () => {
	await agent.client.catalog.register({
		Node: "node-7",
		Address: "10.0.0.7",
		Service: { ID: "web-3", Service: "web", Port: 8080 },
		Checks: [{ CheckID: "http", Name: "GET /health", ServiceID: "web-3", Status: "critical", Output: "503" }],
	});
	await agent.client.agent.registerService({ Name: "cache" });
	await agent.client.kv.put("app/web.json", value);
};

const match = (page: Page, name: string | RegExp) =>
	page.getByRole("listbox", { name: "Matches" }).getByRole("option", { name });

/** Presses keys one after the other. After each key, the focused element must be visibly marked. */
async function press(page: Page, ...keys: readonly string[]): Promise<void> {
	for (const key of keys) {
		await page.keyboard.press(key);
		const focus = () =>
			page.evaluate(`(() => {
			let element = document.activeElement;
			while (element.shadowRoot?.activeElement) element = element.shadowRoot.activeElement;
			const hasRing = element.matches(":focus-visible") && getComputedStyle(element.closest(".field") ?? element).outlineStyle !== "none";
			return hasRing || element.isContentEditable ? "visible" : element.outerHTML.slice(0, 200);
		})()`);
		// A new page gets the focus when it is drawn.
		await expect.poll(focus, { message: `focus after ${key}`, timeout: 10_000 }).toBe("visible");
	}
}

describe("the frame of the web UI in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, options);
		await prepare();
		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		await agent?.stop();
	});

	inEachView(
		"What is 10.0.0.7?",
		() => ui,
		"",
		async (page) => {
			await page.getByRole("button", { name: "Search" }).click();
			await page.getByRole("combobox", { name: "Service, node" }).fill("10.0.0.7");
			await match(page, "Node node-7").waitFor();
			await match(page, "Instance web-3@node-7 web at 10.0.0.7:8080").waitFor();
			await expectAccessible(page);
			await page.keyboard.press("Enter");
			await page.getByRole("heading", { name: "node-7" }).waitFor();
		},
	);

	inEachView(
		"Keep working while the agent restarts",
		() => ui,
		"dc1/services",
		async (page) => {
			const filter = page.getByRole("searchbox", { name: "Filter" });
			await filter.fill("we");
			await page.getByRole("row", { name: "web" }).waitFor();
			await agent.stop();
			await page
				.getByRole("alert")
				.filter({ hasText: /as of \d/ })
				.waitFor();
			await page.getByRole("row", { name: "web" }).waitFor();
			agent = await startDevAgent(discoWords, host, options);
			await prepare();
			await page.getByRole("status", { includeHidden: true }).getByText("Live from").waitFor({ state: "attached" });
			await page.getByRole("alert").waitFor({ state: "detached" });
			await page.getByRole("row", { name: "web" }).waitFor();

			expect(await filter.inputValue()).toBe("we");
			// The browser reports the requests that failed meanwhile.
			ui.problems.push(...ui.problems.splice(0).filter((text) => !text.includes("Failed to load resource")));
		},
	);

	inEachView(
		"Find a fault and change a port without a mouse",
		() => ui,
		"dc1/services",
		async (page) => {
			await page.getByRole("row", { name: "web" }).waitFor();
			await press(page, "/");
			await page.keyboard.type("web");
			await page.getByRole("row", { name: "cache" }).waitFor({ state: "detached" });
			await press(page, "ArrowDown", "Enter");
			await page.getByRole("heading", { name: "web" }).waitFor();
			await page.getByText("503").filter({ visible: true }).first().waitFor();
			await press(page, "Control+k");
			await page.keyboard.type("app/web");
			await match(page, "Key app/web.json").waitFor();
			await page.keyboard.press("Enter");
			await page.getByRole("heading", { name: "web.json" }).waitFor();
			await page.getByRole("button", { name: "Edit", exact: true }).waitFor();
			await press(page, "e");
			await page.getByRole("textbox", { name: /^Value of/ }).waitFor();
			await press(page, "Control+End", "ArrowLeft", "ArrowLeft", "Backspace", "Backspace", "8", "1", "Control+s");
			await page.getByRole("dialog").getByRole("button", { name: "Save", exact: true }).waitFor();
			await page.keyboard.press("Enter");
			await page.getByText("app/web.json was saved.").waitFor();

			expect(String((await agent.client.kv.raw("app/web.json")).value)).toBe('{ "port": 81 }');
			await agent.client.kv.put("app/web.json", value);
		},
	);

	inEachView("Look around, but change nothing", readersUi, "dc1/services/web", async (page) => {
		const refused = `The agent does not accept changes from ${network}.92 (http_config.allow_write_http_from).`;
		const button = (name: string) => page.getByRole("button", { name, exact: true, disabled: true }).first();
		await button("Maintenance…").waitFor();
		await page.getByRole("banner").getByText(refused).waitFor({ state: "attached" });
		await goWithKeys(page, "k");
		await button("New key").waitFor();
		await page.goto(page.url().replace(/kv.*/, "kv/app/web.json"));
		await button("Edit").waitFor();
		await page.keyboard.press("e");
		await page.getByRole("status").getByText(refused).waitFor();
		expect(await page.getByRole("textbox", { name: /^Value of/ }).count()).toBe(0);
	});

	it("shows another datacenter, and keeps the section", async () => {
		await ui.page.route("**/v1/catalog/datacenters", (route) => route.fulfill({ json: ["dc1", "dc2"] }));
		const page = await ui.open("dc1/nodes/node-7");
		await page.getByRole("combobox", { name: "Datacenter" }).selectOption("dc2");
		await page.waitForURL(/\/ui\/dc2\/nodes$/);
		await page.getByRole("alert").getByText("No path to datacenter").waitFor();
		await ui.leave("Failed to load resource");
	});

	it("loads newer pages once the tab is hidden", async () => {
		const page = await ui.open("dc1/services");
		await page.getByRole("row", { name: "web" }).waitFor();
		// Pretend that the agent was upgraded while it was unavailable.
		await page.route(/\/ui\/dc1\/$/, (route) => route.fulfill({ body: "newer" }));
		await agent.stop();
		agent = await startDevAgent(discoWords, host, options);
		await prepare();
		await page.getByRole("button", { name: "Reload now" }).waitFor();

		const loaded = page.waitForEvent("load");
		await page.evaluate(`
			Object.defineProperty(document, "hidden", { value: true });
			document.dispatchEvent(new Event("visibilitychange"));
		`);
		await loaded;
		await page.getByRole("row", { name: "web" }).waitFor();
		await ui.leave("Failed to load resource");
	});

	it("says how old its data is if the agent cannot be reached when the tab is shown again", async () => {
		const page = await ui.open("dc1/services");
		await page.getByRole("row", { name: "web" }).waitFor();
		const hide = (isHidden: boolean) =>
			page.evaluate(`
				Object.defineProperty(document, "hidden", { value: ${isHidden}, configurable: true });
				document.dispatchEvent(new Event("visibilitychange"));
			`);

		// Playwright's own clock would stay fixed for the later tests in this tab.
		const setHour = (hour: number) =>
			page.evaluate(
				`globalThis.RealDate ??= Date; globalThis.Date = class extends RealDate { constructor(...given) { super(...(given.length > 0 ? given : [2030, 0, 1, ${hour}])); } }; undefined`,
			);
		await setHour(1);

		const closed = page.waitForEvent("requestfailed");
		await hide(true);
		await closed;
		await page.route("**/v1/**", (route) => route.abort());
		await setHour(5);
		await hide(false);
		await page
			.getByRole("alert")
			.filter({ hasText: /since 05:00.*as of 01:00/ })
			.waitFor();
		await ui.leave("Failed to load resource");
	});

	it("loads a deep page again behind a proxy", async () => {
		const page = await ui.open("dc1/kv/app/web.json");
		await page.getByRole("heading", { name: "web.json" }).waitFor();
		await page.reload();
		await page.getByRole("heading", { name: "web.json" }).waitFor();
		await page.getByRole("button", { name: "Show value" }).click();
		await page.getByText('"port"').waitFor();
		await ui.leave();
	});

	it("gives the search the focus before the next key arrives, also right after it was closed", async () => {
		const page = await ui.open("dc1/services");
		await page.getByRole("heading", { name: "Services" }).waitFor();

		const roles = await page.evaluate(`(async () => {
			const roles = [];
			for (let round = 0; round < 2; round++) {
				document.querySelector("dialog[open]")?.close();
				document.dispatchEvent(new KeyboardEvent("keydown", { key: "k", ctrlKey: true }));
				// The page is updated in microtasks, which all run before another event.
				for (let step = 0; step < 10; step++) await undefined;
				roles.push(document.querySelector("dialog[open] :focus")?.role);
			}
			return roles;
		})()`);

		expect(roles).toEqual(["combobox", "combobox"]);
		await ui.leave();
	});

	it("opens the first match even if Enter was pressed before the response arrives", async () => {
		const page = await ui.open("dc1/services");
		await page.getByRole("heading", { name: "Services" }).waitFor();
		await page.keyboard.press("Control+k");
		await page.keyboard.type("web");
		await page.keyboard.press("Enter");
		await page.getByRole("heading", { name: "web" }).waitFor();
		await ui.leave();
	});
});
