import { afterAll, beforeAll, expect } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { inEachView, openBrowser, type UiBrowser } from "./browser.ts";

const host = newHost();
let agent: DevAgent;
let ui: UiBrowser;

beforeAll(async () => {
	agent = await startDevAgent(discoWords, host);
	ui = await openBrowser(host);
});
afterAll(async () => {
	await ui?.close();
	await agent?.stop();
});

inEachView(
	"the page of routes shows a pending domain, with what its DNS lacks",
	() => ui,
	"dc1/routes",
	async (page) => {
		const Problem = "has no address in DNS; add an A or AAAA record";
		const Groups = [{ Service: "web", State: "pending", Problem, Names: ["a.example", "shop.customer.example"] }];
		const Routes = [{ Address: "app.example.com", Service: "web", State: "ok", Ready: 1, Total: 1 }];
		const announcement = { Name: "disco-template", ID: "1", Ready: true, Routes, Domains: { Index: 1, Groups } };
		await fetch(`http://${agent.address}/v1/disco/announce`, { method: "PUT", body: JSON.stringify(announcement) });

		const row = page.getByRole("row").filter({ hasText: "shop.customer.example" });
		await row.waitFor();
		expect(await row.innerText()).toMatch(/Pending\s+has no address in DNS/);
	},
);
