import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { openBrowser, type UiBrowser } from "./browser.ts";

const host = newHost();

let agent: DevAgent;
let ui: UiBrowser;
/** Acts as a second user. */
const client = createClient({ address: `${host}:8500`, token: "root" });

const register = (Service: { Service: string; ID?: string; Port?: number; Meta?: Record<string, string> }) =>
	client.catalog.register({ Node: "n1", Address: "10.0.0.1", Service });

/** Searches from the list of nodes, and opens the first match. */
async function openFirstMatch(text: string): Promise<Page> {
	const page = await ui.open("dc1/nodes");
	await page.getByRole("link", { name: "n1" }).waitFor();
	await page.keyboard.press("Control+k");
	await page.getByRole("combobox").fill(text);
	await page.keyboard.press("Enter");
	return page;
}

describe("search and filters in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, []);
		ui = await openBrowser(host);
		await register({ Service: "admin", Port: 81 });
		await register({ Service: "basket", ID: "host:shop-cart-1:82", Port: 82 });
		await client.kv.put("pages/edit", "");
	});
	afterAll(async () => {
		await ui?.close();
		client.close();
		await agent?.stop();
	});

	it.each([
		["10.0.0.1:82", "services/basket?filter=shop-cart-1%40n1"],
		["shop-cart-1@n1", "services/basket?filter=shop-cart-1%40n1"],
		["pages/edit", "kv/?key=pages%2Fedit"],
	])("opens the page of %s", async (text, path) => {
		const page = await openFirstMatch(text);
		await expect.poll(() => page.url(), { timeout: 30_000 }).toBe(`${ui.root}ui/dc1/${path}`);
		await ui.leave();
	});

	it("opens a service whose name a browser drops from a path", async () => {
		await register({ Service: "..", ID: "dots", Port: 83 });
		const page = await ui.open("dc1/services");
		await page.getByRole("link", { name: "..", exact: true }).click();
		await page.getByRole("row", { name: /dots.*10.0.0.1:83/ }).waitFor();

		await page.reload();
		await page.getByRole("row", { name: /dots.*10.0.0.1:83/ }).waitFor();
		await register({ Service: "..", ID: "more-dots", Port: 84 });
		await page.getByRole("row", { name: /more-dots/ }).waitFor();
		await ui.leave();
	});

	it("shows a filter that a link has set, and finds a service by its node's metadata", async () => {
		const Service = { Service: "trial", Tags: ["canary"] };
		await client.catalog.register({ Node: "n2", Address: "10.0.0.2", NodeMeta: { rack: "r2" }, Service });
		const page = await ui.open("dc1/services?tag=canary");
		await page.getByRole("link", { name: "trial" }).waitFor();
		await page.getByRole("button", { name: /^tag: canary/ }).click();
		await page.getByRole("link", { name: "basket" }).waitFor();

		await page.getByRole("searchbox").fill("rack=r2");
		await page.getByRole("link", { name: "basket" }).waitFor({ state: "detached" });
		await page.getByRole("link", { name: "trial" }).waitFor();

		await page.goto(`${ui.root}ui/dc1/changes?service=trial`);
		await page.getByRole("button", { name: /^service: trial/ }).waitFor();
		await ui.leave();
	});

	it("lists disco's own keys after the user's", async () => {
		for (const key of ["disco/zebra-a", "zoo/zebra-b"]) await client.kv.put(key, "");
		const page = await openFirstMatch("zebra");
		await expect.poll(() => page.url(), { timeout: 30_000 }).toContain("zoo/zebra-b");
		await ui.leave();
	});

	it("filters the changes by an instance's name", async () => {
		const page = await ui.open("dc1/changes?filter=shop-cart-1@n1");
		await page.getByText(/^Registered at .*82$/).waitFor();
		expect(await page.getByText(/^Registered at .*81$/).count()).toBe(0);
		await ui.leave();
	});

	it("claims no empty result while it loads, and finds a service that registers later", async () => {
		const page = await ui.open("dc1/services");
		await page.getByRole("link", { name: "basket" }).waitFor();
		await page.route("**/v1/internal/ui/nodes", () => {});
		await page.getByRole("searchbox").fill("team=new");
		await page.getByRole("link", { name: "basket" }).waitFor({ state: "detached" });
		expect(await page.getByText("Nothing matches").count()).toBe(0);

		await page.unrouteAll({ behavior: "ignoreErrors" });
		await page.reload();
		await page.getByText("Nothing matches").waitFor();
		await register({ Service: "late", Meta: { team: "new" } });
		await page.getByRole("link", { name: "late" }).waitFor();
		await ui.leave();
	});

	it("shows a second user's key in the tree and in the search results", async () => {
		const page = await ui.open("dc1/kv/?search=theirs");
		const tree = page.getByRole("region", { name: "Folders" });
		await tree.getByRole("link", { name: "pages/" }).waitFor();
		await page.getByText("No key matches").waitFor();

		await client.kv.put("theirs", "");
		await tree.getByRole("link", { name: "theirs" }).waitFor();
		await page.getByRole("row", { name: /theirs/ }).waitFor();
		await ui.leave();
	});
});
