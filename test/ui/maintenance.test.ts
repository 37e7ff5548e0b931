import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { openBrowser, type UiBrowser } from "./browser.ts";

const host = newHost();

let agent: DevAgent;
let ui: UiBrowser;
/** Acts as a second user. */
const client = createClient({ address: `${host}:8500`, token: "root" });

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const readReasons = async (service: string) => (await client.health.checks(service)).value.map(({ Notes }) => Notes);

async function startMaintenance(page: Page, service: string): Promise<void> {
	await button(page, "Maintenance…").click();
	await page.getByLabel("Reason").fill("mine");
	await page.getByLabel(`Type ${service} to continue`).fill(service);
	await button(page, "Start maintenance").click();
}

describe("maintenance in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, ["-node", "n1"]);
		ui = await openBrowser(host);
		for (const Name of ["api", "web", "mail"]) await client.agent.registerService({ Name, Port: 80 });
	});
	afterAll(async () => {
		await ui?.close();
		client.close();
		await agent?.stop();
	});

	it("does not undo a second user's later maintenance", async () => {
		const page = await ui.open("dc1/services/api");
		await startMaintenance(page, "api");
		await button(page, "Undo").waitFor();

		await client.agent.serviceMaintenance("api", false);
		await client.agent.serviceMaintenance("api", true, { reason: "theirs" });
		await page.getByText("theirs").first().waitFor();
		await button(page, "Undo").click();
		await page.getByText("Undo failed: Someone else has started a later maintenance for api@n1.").waitFor();
		expect(await readReasons("api")).toEqual(["theirs"]);
		await ui.leave();
	});

	it("can undo the part of a maintenance that has succeeded", async () => {
		await client.catalog.register({ Node: "n2", Address: "10.0.0.2", Service: { Service: "web" } });
		const page = await ui.open("dc1/services/web");
		await page.route("**/v1/disco/agents/n2/**", (route) => route.fulfill({ status: 500, body: "n2 has failed" }));
		await startMaintenance(page, "web");
		await page.getByText("Maintenance started for only a part of web. 1 of 2 actions failed: n2 has failed").waitFor();
		expect(await readReasons("web")).toEqual(["mine"]);

		await button(page, "Undo").click();
		await page.getByText("Undone.").waitFor();
		await eventually("the end of the maintenance", async () => (await readReasons("web")).length === 0);
		await ui.leave("500");
	});

	it("asks for the name if the other instance fails while the dialog is open", async () => {
		for (const ID of ["pay-a", "pay-b"]) await client.agent.registerService({ Name: "pay", ID });
		const page = await ui.open("dc1/services/pay");
		await button(page, "Details of pay-a@n1").click();
		await page.getByRole("button", { name: /^Maintenance.* pay-a@n1/ }).click();
		await page.getByText("1 of 2 instances of pay remains.").waitFor();

		await client.agent.serviceMaintenance("pay-b", true, { reason: "theirs" });
		await eventually("the catalog has it", async () => (await readReasons("pay")).length === 1);
		// The button is disabled already if the dialog has counted again.
		await button(page, "Start maintenance").dispatchEvent("click");
		await page.getByLabel("Type pay to continue").waitFor();
		await page.getByText("No instances of pay remain for its clients.").waitFor();
		expect(await readReasons("pay")).toEqual(["theirs"]);
		await ui.leave();
	});

	it("does not count the servers' own service when it removes a node", async () => {
		for (const Service of ["consul", "old"])
			await client.catalog.register({ Node: "n3", Address: "10.0.0.3", Service: { Service } });
		const page = await ui.open("dc1/nodes/n3");
		await button(page, "Remove…").click();
		await page.getByText(/^Removes n3 with 1 instance,/).waitFor();
		await ui.leave();
	});

	it("says that a configuration file brings a deregistered instance back", async () => {
		const page = await ui.open("dc1/services/mail");
		await button(page, "Details of mail@n1").click();
		await button(page, "Deregister mail@n1").click();
		await page.getByText(/If a configuration file defines it, remove it there too/).waitFor();
		await page.getByLabel("Type mail to continue").waitFor();
		await ui.leave();
	});

	it("warns in the list of nodes, and does not claim to end a node's maintenance for its service", async () => {
		const page = await ui.open("dc1/nodes");
		await page.getByRole("checkbox", { name: "Select n1" }).click();
		await button(page, "Maintenance…").click();
		await page.getByText("No instances of mail remain for its clients.").waitFor();
		expect(await button(page, "Start maintenance").isDisabled()).toBe(true);
		await page.getByLabel("Type n1 to continue").fill("n1");
		await button(page, "Start maintenance").click();
		await page.getByText("Maintenance started for n1.").waitFor();

		await page.goto(`${ui.root}ui/dc1/services`);
		await page.getByRole("checkbox", { name: "Select mail" }).click();
		await button(page, "End maintenance").click();
		await page.getByText(/^No maintenance of mail was ended\. The node n1 is in maintenance/).waitFor();
		await ui.leave();
	});
});
