import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { ClusterAgent } from "../cluster/cluster.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { expectTitle, inEachView, openBrowser, type UiBrowser } from "./browser.ts";

const network = newNetwork();

const hosts = [`${network}.125`, `${network}.126`, `${network}.127`];
const dir = temporaryDir();
const servers = hosts.map((host, at) => {
	const name = `server-${at + 1}`;
	const options =
		'autopilot { cleanup_dead_servers = false server_stabilization_time = "1ms" } encrypt = "ZGlzY28gdGVzdCBrZXkgMQ=="';
	const joined = hosts.map((each) => `-retry-join=${each}`);
	// The first server becomes leader immediately. With -bootstrap-expect, the first election would wait for Raft's
	// default timeout.
	const role = at === 0 ? ["-server", "-bootstrap"] : ["-server"];
	const args = [...role, `-data-dir=${join(dir, name)}`, "-ui", "-retry-interval=500ms"];
	return new ClusterAgent(name, host, [...args, ...joined, "-hcl", options]);
});

let ui: UiBrowser;
/** The servers that are still running, leader first. */
let alive: readonly ClusterAgent[];
let stopped: ClusterAgent;

/** Returns the servers' health, as seen by the agent that serves the UI. */
const health = () => (alive[0] as ClusterAgent).client.operator.autopilotHealth();

describe("the page of a cluster in Chromium", () => {
	beforeAll(async () => {
		for (const server of servers) server.start();
		const leader = await eventually("a healthy cluster", async () => {
			const { Servers: found, Healthy: isHealthy } = await (
				servers[0] as ClusterAgent
			).client.operator.autopilotHealth();
			const voters = found.filter(({ Voter: isVoter }) => isVoter);
			return isHealthy && voters.length === 3 && found.find(({ Leader: isLeader }) => isLeader)?.Name;
		});

		stopped = servers.findLast(({ name }) => name !== leader) as ClusterAgent;
		alive = servers
			.filter((each) => each !== stopped)
			.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader));
		await stopped.end("SIGKILL");

		await eventually("the failed server", async () => {
			const { Servers: found } = await health();
			return found.some(({ Name: name, SerfStatus: status }) => name === stopped.name && status === "failed");
		});

		ui = await openBrowser((alive[0] as ClusterAgent).host);
	});
	afterAll(async () => {
		await ui?.close();
		for (const each of servers) each.client.close();
		await Promise.all(servers.map((each) => each.end("SIGKILL")));
		await rm(dir, { recursive: true, force: true });
	});

	inEachView(
		"task 14: names the leader, and says that no server is spare",
		() => ui,
		"",
		async (page, { width }) => {
			await page.getByRole("heading", { level: 1, name: "A server has failed" }).waitFor();
			await page
				.getByRole("list", { name: "Servers" })
				.getByRole("link", { name: new RegExp(`${stopped.name}.*Lost at`) })
				.waitFor();
			if (width < 720) await page.getByRole("button", { name: "Menu" }).click();
			await page.getByRole("link", { name: "Cluster" }).click();
			await page.getByRole("status").getByText(`Server ${stopped.name} is lost.`).waitFor();
			await expectTitle(page, "A server has failed, and there is a warning · Cluster · disco");
			await page.getByText(`Leader: ${alive[0]?.name}`).waitFor();
			await page.getByText("Failure tolerance: none").waitFor();
			await page.getByText(`Restart ${stopped.name}, or remove it`).waitFor();
			await page.getByRole("row", { name: new RegExp(`${stopped.name}.*none .failed.`) }).waitFor();
		},
	);

	it("checks which members respond, and shows a gossip key only on request", async () => {
		const page = await ui.open("dc1/cluster");
		await page.getByRole("button", { name: "Check reachability" }).click();
		await page.getByRole("row", { name: new RegExp(`${stopped.name}.*Failed.*disco \\d.*No response`) }).waitFor();
		await page.getByRole("row", { name: new RegExp(`${alive[1]?.name}.*Alive.*Responded in .* ms`) }).waitFor();
		await page.getByRole("button", { name: "Show the keys in use" }).click();
		await page.getByRole("button", { name: "Show the gossip key" }).waitFor();
		expect(await page.getByText("ZGlzY28gdGVzdCBrZXkgMQ==").count()).toBe(0);
		await page.getByRole("button", { name: "Show the gossip key" }).click();
		await page.getByText("ZGlzY28gdGVzdCBrZXkgMQ==").waitFor();
		await ui.leave();
	});

	it("transfers the leadership, and removes the dead server", async () => {
		const page = await ui.open("dc1/cluster");
		const next = alive[1]?.name;
		await page.getByRole("button", { name: `Make leader: ${next}` }).click();
		await page.getByRole("dialog").getByRole("button", { name: "Make leader" }).click();
		await page.getByText(`Leader: ${next}`).waitFor();
		await page.getByRole("button", { name: `Remove ${stopped.name}`, exact: true }).click();
		await page.getByRole("dialog").getByText("The cluster will have 2 voting servers, and 2 must be alive.").waitFor();
		await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
		await page.getByText(`Server ${stopped.name} was removed.`).waitFor();
		await page.getByText(`Server ${stopped.name} is lost.`).waitFor({ state: "detached" });
		await ui.leave("Failed to load resource");

		expect((await health()).Servers.map(({ Name: name }) => name).toSorted()).toEqual(
			alive.map(({ name }) => name).toSorted(),
		);
	});
});
