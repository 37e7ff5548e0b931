import { mkdtempSync, rmSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { background, eventually, succeed } from "../support/programs.ts";
import { removeContainers, run, start, waitForServiceCount } from "./registrator-world.ts";

const id = `${hostname()}:rt-one:80`;

it("a restarted agent uses a container only after the registrator has confirmed it", async ({ onTestFinished }) => {
	const address = newHost();
	const dir = mkdtempSync(join(tmpdir(), "disco-restart-"));
	const startAgent = () => start({ name: "disco", address, args: ["-server", "-bootstrap", `-data-dir=${dir}`] });
	const startRegistrator = () =>
		background(process.execPath, ["dist/disco-registrator.js", "-internal", `consul://${address}:8500`]);
	const client = createClient({ address: `${address}:8500` });
	const passing = async () =>
		(await client.health.service("rt-api", { passing: true })).value.map(({ Service }) => Service.ID).sort();
	const passes = (...ids: string[]) =>
		eventually(`${ids} pass`, async () => String(await passing()) === String(ids.sort()));
	let [agent, registrator] = [await startAgent(), startRegistrator()];
	onTestFinished(async () => {
		client.close();
		await Promise.all([agent.stop("SIGKILL"), registrator.stop("SIGKILL"), removeContainers()]);
		rmSync(dir, { recursive: true });
	});
	await client.agent.registerService({ ID: "vm", Name: "rt-api" });
	await Promise.all([run("rt-one", "--expose", "80"), run("rt-two", "--expose", "80", "-e", "SERVICE_ID=two")]);
	await passes(id, "two", "vm");

	await agent.stop("SIGKILL");
	agent = await startAgent();
	await passes(id, "two", "vm");

	await Promise.all([agent.stop("SIGKILL"), registrator.stop("SIGKILL")]);
	[agent] = await Promise.all([startAgent(), succeed("docker", ["kill", "rt-two"])]);
	expect(await passing()).toEqual(["vm"]);
	registrator = startRegistrator();
	await passes(id, "vm");
	await waitForServiceCount(address, 2);
});
