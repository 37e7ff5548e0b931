import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { kvText } from "../../client/index.ts";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Background, eventually } from "../support/programs.ts";
import {
	expectAccessible,
	expectAccessibleIfLong,
	inEachView,
	openBrowser,
	savePicture,
	type UiBrowser,
} from "./browser.ts";

const network = newNetwork();

// The browser talks to the agent at `host`. The services belong to the agents of other nodes.

const host = `${network}.115`;
const otherHost = `${network}.116`;
const dyingHost = `${network}.117`;

let agent: DevAgent;
let dying: Background;
let ui: UiBrowser;

/** Starts a client agent, and registers services with it. */
async function startClient(node: string, address: string, services: readonly object[]): Promise<Background> {
	const dir = temporaryDir();
	const args = ["-node", node, "-data-dir", dir, "-retry-join", host, "-log-level=warn"];
	const client = launchAgent(args, { host: address, dir });
	for (const service of services)
		await client.ready(`a service at ${node}`, async () => {
			const url = `http://${address}:8500/v1/agent/service/register`;
			return (await fetch(url, { method: "PUT", body: JSON.stringify(service) })).ok;
		});
	return client;
}

/** Registers a node whose agent has failed, with three services. */
async function registerFailed(node: string): Promise<void> {
	const health = { CheckID: "serfHealth", Name: "Serf Health Status", Status: "critical" } as const;
	await agent.client.catalog.register({ Node: node, Address: "10.0.0.9", Check: health });
	for (const name of ["api", "cache", "db"])
		await agent.client.catalog.register({ Node: node, Address: "10.0.0.9", Service: { Service: name } });
}

const passing = async () => {
	const { value } = await agent.client.health.service("web", { passing: true });
	return value.map(({ Service: { ID: id } }) => id).sort();
};

const button = (page: Page, name: string | RegExp) => page.getByRole("button", { name, exact: true });

describe("actions for other nodes in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, ["-node", "server-1"]);
		await agent.client.agent.registerService({ ID: "web-1", Name: "web", Port: 8080 });

		const services = ["web-2", "web-3"].map((id) => ({ ID: id, Name: "web", Port: 8080 }));
		await startClient("node-7", otherHost, services);
		dying = await startClient("node-9", dyingHost, [{ Name: "orders" }, { Name: "mail" }, { Name: "search" }]);

		// An agent accepts services before it has joined, and dialogs count the instances only once.
		await eventually("all instances in the catalog", async () => {
			const names = ["web", "orders", "mail", "search"];
			const found = await Promise.all(names.map((name) => agent.client.health.service(name)));
			const instances = found.flatMap(({ value }) => value);
			return instances.filter(({ Checks }) => Checks.some(({ CheckID }) => CheckID === "serfHealth")).length === 6;
		});

		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
	});

	inEachView(
		"takes web-3 out of service and puts it back",
		() => ui,
		"dc1/services/web",
		async (page, { name }) => {
			await button(page, "Details of web-3@node-7").click();
			await button(page, "Maintenance for web-3@node-7").click();
			const dialog = page.getByRole("dialog");
			await dialog.getByText("2 of 3 instances of web remain").waitFor();
			await dialog.getByLabel("Reason").fill("kernel update");
			await expectAccessible(page);
			await savePicture(page, `maintenance ${name}`);
			await button(page, "Start maintenance").click();
			await eventually("web-3 to leave", async () => !(await passing()).includes("web-3"));

			const { value: checks } = await agent.client.health.checks("web");
			expect(checks.map(({ Notes: notes }) => notes)).toContain("kernel update");
			await page.getByRole("row", { name: /^In maintenance web-3/ }).waitFor();
			await button(page, "End maintenance for web-3@node-7").click();
			await eventually("web-3 to return", async () => (await passing()).includes("web-3"));
			await button(page, "Maintenance for web-3@node-7").waitFor();
		},
	);

	inEachView(
		"removes what a dead machine left behind",
		() => ui,
		"dc1/nodes",
		async (page, { name }) => {
			const node = `old-${name.replaceAll(/\W+/g, "-")}`;
			await registerFailed(node);
			await page.getByRole("link", { name: node }).click();
			await page.getByRole("row", { name: /^Down api/ }).waitFor();
			await button(page, "Remove…").click();
			await page.getByRole("dialog").getByText("with 3 instances").waitFor();
			await savePicture(page, `remove ${name}`);
			await button(page, "Remove").click();
			await eventually("the node to be removed", async () => {
				const { value: nodes } = await agent.client.catalog.nodes();
				return nodes.every(({ Node: each }) => each !== node);
			});
			await page.getByText(`${node} was removed`).waitFor();
		},
	);

	it("offers to remove a node only when its agent has failed", async () => {
		await agent.client.agent.registerService({ Name: "mail" });
		await eventually("both instances", async () => (await agent.client.catalog.service("mail")).value.length === 2);
		const page = await ui.open("dc1/nodes/node-9");
		await button(page, "Maintenance…").waitFor();
		expect(await button(page, "Remove…").count()).toBe(0);

		await page.getByRole("row", { name: /^Healthy Agent/ }).waitFor();
		await button(page, "Maintenance…").click();
		const effects = page.getByRole("dialog").getByRole("listitem");
		await effects.first().waitFor();

		// The most affected services come first.
		expect(await effects.allInnerTexts()).toEqual(
			[/No instances of orders/, /No instances of search/, /1 of 2 instances of mail/].map((text) =>
				expect.stringMatching(text),
			),
		);

		await button(page, "Cancel").click();
		await agent.client.agent.deregisterService("mail");
		await dying.stop("SIGKILL");
		await button(page, "Remove…").waitFor();

		await agent.client.catalog.deregister({ Node: "node-9", ServiceID: "search" });
		await page.goto(`${ui.root}ui/dc1/changes?service=search`);
		await page.getByRole("row", { name: /search.*Deregistered/ }).waitFor();

		await page.goto(`${ui.root}ui/dc1/nodes/node-9`);
		await button(page, "Remove…").click();
		await button(page, "Remove").click();
		await page.getByText("node-9 was removed").waitFor();

		const { value: services } = await agent.client.catalog.services();
		expect(Object.keys(services).sort()).toEqual(["consul", "web"]);
		await ui.leave();
	});

	it("takes the selected nodes out of service, and takes that back", async () => {
		const page = await ui.open("dc1/nodes");
		const isMaintained = async () => {
			const { value: checks } = await agent.client.health.node("node-7");
			return checks.some(({ CheckID: id, Notes: notes }) => id === "_node_maintenance" && notes === "new disk");
		};

		await page.getByRole("checkbox", { name: "Select node-7" }).check();
		await button(page, "Maintenance…").click();
		await page.getByRole("dialog").getByLabel("Reason").fill("new disk");
		await button(page, "Start maintenance").click();
		await button(page, "Undo").waitFor();
		expect(await isMaintained()).toBe(true);

		await button(page, "Undo").click();
		await page.getByText("Undone.").waitFor();
		expect(await isMaintained()).toBe(false);

		await ui.leave();
	});

	inEachView(
		"shows who holds locks-deploy, and releases it",
		() => ui,
		"dc1/locks",
		async (page, { name }) => {
			const { client } = agent;
			const session = await client.session.create({ Name: "deploy of anna", Node: "node-7", TTL: "60s" });
			const flags = 3304740253564472344n;
			await client.kv.put("locks/deploy", "version 7", { acquire: session, flags });

			const row = page.getByRole("row", { name: /^locks\/deploy/ });
			await row.getByText("deploy of anna").waitFor();
			await row.getByRole("link", { name: "node-7" }).waitFor();
			await row.getByText("< 1 min").waitFor();
			await savePicture(page, `locks ${name}`);
			await button(page, "Release locks/deploy").click();
			await expectAccessibleIfLong(page);
			await savePicture(page, `release ${name}`);
			await button(page, "Release").click();
			await page.getByText("locks/deploy is free").waitFor();

			const { value: lock } = await client.kv.get("locks/deploy");
			expect(lock?.Session).toBeUndefined();
			expect(lock && kvText(lock)).toBe("version 7");
			expect(lock?.Flags).toBe(flags);

			await button(page, "Destroy session deploy of anna").click();
			await button(page, "Destroy").click();
			await page.getByText("The session deploy of anna has ended.").waitFor();
			await page.getByText("No locks are held").waitFor();
			expect((await client.session.list()).value).toEqual([]);
		},
	);

	it("drains an instance, and deregisters it", async () => {
		// Open the page as if a search had led here.
		const page = await ui.open("dc1/services/web?filter=web-2");
		expect(await page.getByRole("searchbox").inputValue()).toBe("web-2");
		await button(page, "Details of web-2@node-7").click();
		await button(page, "Drain web-2@node-7").click();
		await button(page, "Drain").click();
		await page.getByText("A drain was started for web-2@node-7").waitFor();

		const { value: checks } = await agent.client.health.checks("web");
		expect(checks.map(({ Notes: notes }) => notes)).toEqual([expect.stringMatching(/^draining until /)]);
		await button(page, "Deregister web-2@node-7").click();
		await page.getByRole("dialog").getByText("Removes web-2@node-7 and its checks from the agent on node-7").waitFor();
		await button(page, "Deregister").click();
		await page.getByText("web-2@node-7 was deregistered").waitFor();

		const { value: instances } = await agent.client.catalog.service("web");
		expect(instances.map(({ ServiceID: id }) => id).sort()).toEqual(["web-1", "web-3"]);
		await ui.leave();
	});
});
