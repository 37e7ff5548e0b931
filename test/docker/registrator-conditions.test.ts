import { hostname } from "node:os";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { type Background, background, eventually, outcome, succeed } from "../support/programs.ts";
import { curl, removeContainers, run, start, testedAgents, waitForServiceCount } from "./registrator-world.ts";

// Tests whether clients see that a registered service should not be used: while it drains or is paused, and when
// Docker's HEALTHCHECK fails.

interface Check {
	readonly CheckID: string;
	readonly Status: string;
	readonly Notes: string;
	readonly Output: string;
}

const id = `${hostname()}:rt-one:80`;
/** Options for a container that ignores its stop signal, so that there is time to check the registry. */
const ignoringStopSignal = ["--expose", "80", "--stop-signal", "SIGQUIT"];

describe.each(testedAgents)("disco-registrator with $name", (agent) => {
	let registry: Background;
	let registrator: Background;
	const checks = async () =>
		JSON.parse(await curl(`http://${agent.address}:8500/v1/agent/checks`)) as Readonly<Record<string, Check>>;
	const maintenance = async () => (await checks())[`_service_maintenance:${id}`];
	const passing = async () =>
		(JSON.parse(await curl(`http://${agent.address}:8500/v1/health/service/rt-api?passing`)) as unknown[]).length;

	const startRegistrator = () =>
		background(process.execPath, [
			"dist/disco-registrator.js",
			"-internal",
			"-drain",
			"20s",
			`consul://${agent.address}:8500`,
		]);

	beforeAll(async () => {
		await removeContainers();
		registry = await start(agent);
		registrator = startRegistrator();
	});
	afterEach(async () => {
		await removeContainers();
		await waitForServiceCount(agent.address, 0);
	});
	afterAll(async () => {
		await registrator?.stop();
		await registry?.stop("SIGKILL");
	});

	it("docker stop: the service is in maintenance until the container has ended, and then removed with its check", async () => {
		await run("rt-one", ...ignoringStopSignal);
		await waitForServiceCount(agent.address, 1);
		await eventually("it passes", async () => (await passing()) === 1);

		const before = Date.now();
		const stopped = outcome("docker", ["stop", "-t", "50", "rt-one"]);
		const check = await eventually("maintenance", maintenance);
		expect(check).toMatchObject({ Status: "critical" });

		const until = /^draining until (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)$/.exec(check.Notes)?.[1] ?? "";
		expect(Date.parse(until)).toBeGreaterThanOrEqual(before + 20_000);
		await eventually("readers see it leave", async () => (await passing()) === 0);
		expect((await waitForServiceCount(agent.address, 1))[0]?.ID).toBe(id);

		await succeed("docker", ["kill", "rt-one"]);
		await stopped;
		await waitForServiceCount(agent.address, 0);
		expect(await maintenance()).toBeUndefined();
	});

	it("signals that do not stop the container have no effect, and docker kill does not start draining", async () => {
		const before = registrator.output().length;
		await run("rt-one", ...ignoringStopSignal);
		await waitForServiceCount(agent.address, 1);
		await succeed("docker", ["kill", "-s", "HUP", "rt-one"]);
		await succeed("docker", ["kill", "-s", "TERM", "rt-one"]);
		// When the second container is registered, the registrator has also handled the earlier signals.
		await run("rt-two", "--expose", "80");
		await waitForServiceCount(agent.address, 2);
		expect(await maintenance()).toBeUndefined();
		await succeed("docker", ["kill", "rt-one"]);
		await waitForServiceCount(agent.address, 1);
		expect(registrator.output().slice(before)).not.toContain("draining");
	});

	it("a restart ends the draining", async () => {
		await run("rt-one", ...ignoringStopSignal);
		await waitForServiceCount(agent.address, 1);
		await succeed("docker", ["kill", "-s", "QUIT", "rt-one"]);
		await eventually("maintenance", maintenance);
		await succeed("docker", ["restart", "-t", "0", "rt-one"]);
		await eventually("it passes again", async () => (await passing()) === 1);
		expect(await maintenance()).toBeUndefined();
	});

	// Consul has no endpoint for a drain.
	if (agent.name === "disco")
		it("a drain that a user has started is not ended", async () => {
			const api = `http://${agent.address}:8500/v1/agent/service`;
			const idOf = (name: string) => `${hostname()}:${name}:80`;
			for (const name of ["rt-one", "rt-two", "rt-three"]) await run(name, "--expose", "80");
			await waitForServiceCount(agent.address, 3);

			const maintain = (name: string, reason: string) =>
				curl("-X", "PUT", `${api}/maintenance/${idOf(name)}?${new URLSearchParams({ enable: "true", reason })}`);
			await registrator.stop("SIGKILL");
			await curl("-X", "PUT", `${api}/drain/${id}?for=1s`);
			await maintain("rt-two", "draining until the disk is replaced");
			await maintain("rt-three", "draining until 2020-01-01T00:00:00.000Z");

			// The next registrator ends the third drain, which looks like its predecessor's.
			registrator = startRegistrator();
			await eventually("the end of one drain", async () => (await passing()) > 0);
			await run("rt-four", "--expose", "80");
			await waitForServiceCount(agent.address, 4);
			const drained = Object.keys(await checks()).filter((each) => each.startsWith("_service_maintenance:"));
			expect(drained.sort()).toEqual(["rt-one", "rt-two"].map((name) => `_service_maintenance:${idOf(name)}`));
		});

	it("the service has a check that follows the HEALTHCHECK", async () => {
		const healthCheck = ["--health-cmd", "cat /tmp/state", "--health-interval", "500ms", "--health-retries", "1"];
		await run("rt-one", "--expose", "80", ...healthCheck);
		await waitForServiceCount(agent.address, 1);

		// The check is registered with its status, and gets its output with the next request.
		const follows = (status: string) =>
			eventually(`the check is ${status}`, async () => {
				const check = (await checks())[`docker:${id}`];
				return check?.Status === status && check.Output !== "" && check;
			});

		expect((await follows("critical")).Output).toMatch(/^(starting|unhealthy)/);
		await succeed("docker", ["exec", "rt-one", "sh", "-c", "echo fine > /tmp/state"]);
		expect((await follows("passing")).Output).toBe("healthy: fine");

		await eventually("readers see it pass", async () => (await passing()) === 1);
		await succeed("docker", ["exec", "rt-one", "rm", "/tmp/state"]);
		expect((await follows("critical")).Output).toMatch(/^unhealthy: .*No such file/);

		await eventually("readers see it fail", async () => (await passing()) === 0);
	});

	it("a paused container is critical, and has no check afterwards", async () => {
		await run("rt-one", "--expose", "80");
		await eventually("it passes", async () => (await passing()) === 1);
		await succeed("docker", ["pause", "rt-one"]);
		await eventually("the check says why", async () => (await checks())[`docker:${id}`]?.Output === "paused");
		await eventually("readers see it leave", async () => (await passing()) === 0);
		await succeed("docker", ["unpause", "rt-one"]);
		await eventually("it passes again", async () => (await passing()) === 1);
		expect(await checks()).toEqual({});
	});

	it("a pause keeps the ID of a labelled check", async () => {
		const checkIds = async () => Object.keys(await checks()).sort();
		await run("rt-one", "--expose", "80", "-e", "SERVICE_CHECK_TTL=1h");
		await expect.poll(checkIds).toEqual([`service:${id}`]);
		await succeed("docker", ["pause", "rt-one"]);
		await expect.poll(checkIds).toEqual([`docker:${id}`, `service:${id}`]);
		await expect.poll(async () => (await checks())[`docker:${id}`]?.Output).toBe("paused");
		await succeed("docker", ["unpause", "rt-one"]);
		await expect.poll(checkIds).toEqual([`service:${id}`]);
	});

	it("SERVICE_CHECK_DOCKER=off: the service does not have this check", async () => {
		await run("rt-one", "--expose", "80", "--health-cmd", "false", "-e", "SERVICE_CHECK_DOCKER=off");
		await waitForServiceCount(agent.address, 1);
		expect(await checks()).toEqual({});
	});
});
