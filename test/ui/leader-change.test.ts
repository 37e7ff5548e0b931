import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { ClusterAgent } from "../cluster/cluster.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { openBrowser } from "./browser.ts";

const network = newNetwork();
const hosts = [1, 2, 3].map((number) => `${network}.${number}`);
const dir = temporaryDir();

const servers = hosts.map((host, at) => {
	const name = `server-${at + 1}`;
	const options = 'autopilot { server_stabilization_time = "1ms" } performance { raft_multiplier = 1 }';
	const role = at === 0 ? ["-server", "-bootstrap"] : ["-server", `-retry-join=${hosts[0]}`, "-retry-interval=500ms"];
	return new ClusterAgent(name, host, [...role, `-data-dir=${join(dir, name)}`, "-ui", "-hcl", options]);
});

it("saves once, and keeps a preview's promise, although the leader dies during the save", async () => {
	for (const server of servers) server.start();
	onTestFinished(async () => {
		for (const { client } of servers) client.close();
		await Promise.all(servers.map((server) => server.end("SIGKILL")));
	});

	const leader = await eventually("three voters", async () => {
		const { Servers: found } = await (servers[0] as ClusterAgent).client.operator.autopilotHealth();
		const name = found.find(({ Leader: isLeader }) => isLeader)?.Name;
		return found.filter(({ Voter: isVoter }) => isVoter).length === 3 && servers.find((each) => each.name === name);
	});
	const { host, client } = servers.find((each) => each !== leader) as ClusterAgent;
	await client.kv.put("app/color", "blue");

	const ui = await openBrowser(host);
	onTestFinished(() => ui.close());
	const page = await ui.open("dc1/kv/app/color");
	const button = (name: string) => page.getByRole("button", { name, exact: true });

	// A second tab previews a deletion under the first leader.
	const tab = await page.context().newPage();
	await tab.goto(`${ui.root}ui/dc1/kv/app/`);
	for (const name of ["More", "Delete…"]) await tab.getByRole("button", { name, exact: true }).click();
	await tab.getByText("Deletes 1 key").waitFor();

	await button("Edit").click();
	await page.getByRole("textbox", { name: /^Value of/ }).fill("green");
	await button("Save…").click();
	await Promise.all([page.waitForRequest(/cas=/).then(() => leader.end("SIGKILL")), button("Save").click()]);

	// The save may fail while there is no leader. The user then tries again.
	const saved = page.getByText("app/color was saved.");
	await saved.or(page.getByRole("dialog").getByRole("alert")).waitFor();
	await eventually("a new leader", () => client.kv.put("other", ""));
	if (!(await saved.isVisible())) await button("Save").click();
	await saved.waitFor();
	expect((await client.kv.history("app/color")).value.map(({ Value }) => atob(Value ?? ""))).toEqual(["blue", "green"]);

	await tab.getByRole("button", { name: "Delete", exact: true }).click();
	await tab.getByText("The keys have changed since the last preview.").waitFor();
	expect((await client.kv.keys("app/")).value).toEqual(["app/color"]);
	await ui.leave("500");
});
