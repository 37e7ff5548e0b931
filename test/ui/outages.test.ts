import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { ClusterAgent } from "../cluster/cluster.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { expectAccessible, openBrowser, savePicture, type UiBrowser } from "./browser.ts";

// Real servers are killed and frozen. The tests build on each other, and the first server is the first leader.

const network = newNetwork();
const dir = temporaryDir();
const settings = `
	gossip_lan { probe_interval = "300ms" probe_timeout = "250ms" }
	autopilot { server_stabilization_time = "1ms" }`;

const [first, second, third] = [1, 2, 3].map((number) => {
	const role = number === 1 ? ["-bootstrap", `-retry-join=${network}.2`] : [`-retry-join=${network}.1`];
	const args = ["-server", "-ui", ...role, "-retry-interval=500ms", `-data-dir=${join(dir, `${number}`)}`];
	return new ClusterAgent(`s${number}`, `${network}.${number}`, [...args, "-hcl", settings]);
}) as [ClusterAgent, ClusterAgent, ClusterAgent];
const servers = [first, second, third];

let ui: UiBrowser;

const row = (page: Page, name: RegExp) => page.getByRole("row", { name });
const threeVoters = () =>
	eventually("three voters", async () => (await second.client.operator.autopilotState()).Voters.length === 3, 90_000);

/** Counts the elements that are drawn in one of the colours for healthy. */
const countGreen = (page: Page) =>
	page.evaluate(`[...document.querySelectorAll(".passing, .strip i")].filter((each) => {
		const style = getComputedStyle(each);
		return style.getPropertyValue("--bar") === style.getPropertyValue("--passing-bar");
	}).length`);

beforeAll(async () => {
	for (const server of servers) server.start();
	await threeVoters();
	for (const { client, name } of [first, second]) {
		const Check = { TTL: "1h", Status: "passing" } as const;
		await client.agent.registerService({ ID: `web-${name}`, Name: "web", Port: 80, Check });
	}
	ui = await openBrowser(second.host);
});

afterAll(async () => {
	await ui?.close();
	for (const { client } of servers) client.close();
	await Promise.all(servers.map((each) => each.end("SIGKILL")));
	await rm(dir, { recursive: true, force: true });
});

it("keeps the outage of a killed leader in the history after it has returned", async () => {
	await first.end("SIGKILL");
	await eventually("the removal", async () => (await second.client.catalog.service("web")).value.length === 1, 90_000);

	const page = await ui.open("dc1/services/web");
	await row(page, /web-s1.*Healthy from.*Down from.*until now: lost with s1/).waitFor();

	first.start();
	await threeVoters();
	await row(page, /web-s1.*Healthy from.*Down from.*lost with s1.*Healthy for.*after a failure/).waitFor();
	expect(await row(page, /web-s2/).innerText()).not.toMatch(/Down/);
	expect(await row(page, /web-s1/).count()).toBe(1);
	const isCutOff = `[...document.querySelectorAll("td, .why")].some((each) => each.scrollWidth > each.clientWidth + 1 && each.clientWidth > 0 && each.innerText.includes("after a failure"))`;
	expect(await page.evaluate(isCutOff)).toBe(false);
	await savePicture(page, "returned instance");
	await ui.leave("Failed to load resource");

	await ui.open("dc1/nodes/s1");
	await row(page, /Agent.*Healthy from.*Down from.*lost with s1.*Healthy for.*after a failure/).waitFor();
	await row(page, /web-s1.*Healthy from.*Down from.*lost with s1/).waitFor();
	await savePicture(page, "returned node");

	await ui.open("dc1/changes");
	await row(page, /web-s1.*Lost with s1/).waitFor();
	await row(page, /s1.*Stopped responding and was removed/).waitFor();
	await row(page, /web-s1.*Registered at port 80/)
		.first()
		.waitFor();
	expect(await page.getByRole("main").innerText()).not.toContain("Deregistered");
	await ui.leave();
}, 240_000);

it("keeps an instance's earlier bars after its client has left and returned", async ({ onTestFinished }) => {
	const args = [`-retry-join=${second.host}`, `-data-dir=${join(dir, "client")}`];
	const agent = new ClusterAgent("c1", `${network}.4`, args);
	const registered = (count: number) =>
		eventually(`${count} instances`, async () => (await second.client.catalog.service("job")).value.length === count);
	onTestFinished(async () => {
		await agent.client.agent.leave();
		agent.client.close();
		await agent.end("SIGKILL");
		await registered(0);
	});

	agent.start();
	await eventually("the client's leader", () => agent.client.status.leader());
	await agent.client.agent.registerService({ Name: "job", Check: { TTL: "1h", Status: "passing" } });
	await registered(1);
	await agent.client.agent.leave();
	await agent.end("SIGTERM");
	await registered(0);
	agent.start();

	const page = await ui.open("dc1/services/job");
	await row(page, /job.*Healthy from.*Not registered from.*Healthy for.*after a gap/).waitFor();
	await ui.leave();
}, 120_000);

it("shows nothing in green while the agent is frozen", async () => {
	const page = await ui.open("dc1/services/web");
	await page.getByText("2 of 2 healthy").waitFor();
	await row(page, /web-s2.*Healthy from/).waitFor();
	expect(await countGreen(page)).toBeGreaterThan(0);

	// The other servers would remove a frozen one, so they are frozen too.
	for (const server of servers) server.signal("SIGSTOP");
	try {
		await page
			.getByRole("alert")
			.filter({ hasText: /does not respond.*as of \d/ })
			.waitFor();
		await row(page, /web-s2.*Unknown since \d/).waitFor();
		expect(await countGreen(page)).toBe(0);
		expect(await page.getByRole("main").innerText()).not.toContain("until now");
		await expectAccessible(page);
		await savePicture(page, "frozen service");

		await page.getByRole("link", { name: "Overview" }).click();
		await page.getByRole("heading", { level: 1, name: "Status unknown" }).waitFor();
	} finally {
		for (const server of servers) server.signal("SIGCONT");
	}

	await page.getByText("Live from s2").waitFor();
	await page.getByRole("link", { name: /Nodes 3 of 3 healthy None down/ }).waitFor();
	await ui.leave("Failed to load resource");
}, 120_000);

it("marks the figures as old when the cluster has lost its quorum", async () => {
	const page = await ui.open("");
	await page.getByRole("link", { name: /Nodes 3 of 3 healthy None down/ }).waitFor();

	await Promise.all([first.end("SIGKILL"), third.end("SIGKILL")]);
	await page.getByRole("heading", { level: 1, name: /There is no leader/ }).waitFor();
	await page.getByRole("link", { name: /Nodes.*As of \d/ }).waitFor();
	await page.getByText("Not live").waitFor();
	expect(await countGreen(page)).toBe(0);
	expect(await page.getByRole("main").innerText()).not.toMatch(/None down|No problems/);
	await expectAccessible(page);
	await savePicture(page, "no quorum");
	await ui.leave("Failed to load resource");
}, 120_000);

it("does not show the time without a leader as healthy afterwards", async () => {
	// Shorter periods count as ordinary elections.
	await sleep(12_000);
	first.start();
	third.start();
	await threeVoters();

	const page = await ui.open("dc1/services/web");
	await row(page, /web-s2.*Unknown from.*nothing was recorded.*Healthy from/).waitFor();
	await ui.open("dc1/changes");
	await row(page, /Became the leader after an outage; nothing was recorded since \d/)
		.first()
		.waitFor();
	await ui.leave("Failed to load resource");
}, 120_000);
