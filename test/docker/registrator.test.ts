import { hostname } from "node:os";
import { describe, expect, it } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { testBurst, useRegistrator } from "./registrator-steps.ts";
import { curl, run, start, testedAgents, waitForServiceCount } from "./registrator-world.ts";

// Tests the registrator with its default settings (the replay covers `-compat`), with the real Consul, with disco, and
// with a real engine: the registry always lists what Docker runs, even if one of the programs fails.

describe.each(testedAgents)("disco-registrator with $name", (agent) => {
	const running = useRegistrator(agent);

	it("registers a container that starts and removes one that ends", async () => {
		await run(
			"rt-one",
			"--expose",
			"80",
			"-e",
			"SERVICE_TAGS=a,b",
			"-e",
			"SERVICE_REGION=eu",
			"-e",
			"SERVICE_CHECK_TTL=30s",
		);

		const [service] = await waitForServiceCount(agent.address, 1);
		const address = (
			await succeed("docker", ["inspect", "-f", "{{.NetworkSettings.Networks.bridge.IPAddress}}", "rt-one"])
		).trim();
		expect(service).toMatchObject({
			ID: `${hostname()}:rt-one:80`,
			Service: "rt-api",
			Address: address,
			Port: 80,
			Tags: ["a", "b"],
			Meta: { region: "eu" },
		});
		expect(service?.Meta).not.toHaveProperty("check_ttl");

		await succeed("docker", ["kill", "rt-one"]);
		await waitForServiceCount(agent.address, 0);
	});

	testBurst(agent, 10);

	it("registers everything again after the registry has lost its data", async () => {
		await run("rt-one", "--expose", "80");
		await waitForServiceCount(agent.address, 1);
		await running.registry.stop("SIGKILL");
		await run("rt-two", "--expose", "80");
		await eventually("the registrator says that the registry is away", () =>
			running.registrator.output().includes("cannot reach the agent"),
		);
		running.registry = await start(agent);
		await waitForServiceCount(agent.address, 2);
	});

	it("removes the services of containers that ended while it was killed, and keeps those of others", async () => {
		const others = { ID: "someone:else:80", Name: "rt-other", Port: 1 };
		await curl("-X", "PUT", "-d", JSON.stringify(others), `http://${agent.address}:8500/v1/agent/service/register`);
		await run("rt-one", "--expose", "80");
		await run("rt-two", "--expose", "80");
		await waitForServiceCount(agent.address, 3);
		await running.registrator.stop("SIGKILL");
		await succeed("docker", ["kill", "rt-one"]);
		running.startRegistrator();
		const left = await waitForServiceCount(agent.address, 2);
		expect(left.map(({ ID }) => ID).sort()).toEqual([`${hostname()}:rt-two:80`, "someone:else:80"].sort());
		await curl("-X", "PUT", `http://${agent.address}:8500/v1/agent/service/deregister/someone:else:80`);
	});

	it("ends with status 0 after a signal, and keeps the services", async () => {
		await run("rt-one", "--expose", "80");
		await waitForServiceCount(agent.address, 1);
		running.registrator.child.kill("SIGTERM");
		expect(await running.registrator.exited).toEqual({ code: 0, signal: null });
		await waitForServiceCount(agent.address, 1);
		running.startRegistrator();
	});
});

describe("disco-registrator without what it needs", () => {
	it.each([
		[
			"no socket",
			["consul://127.0.0.1:1"],
			"unix:///nowhere/docker.sock",
			1,
			/^disco-registrator: cannot reach Docker at unix:\/\/\/nowhere\/docker.sock: no such socket; start Docker.*\n$/,
		],
		[
			"no registry",
			["-retry-attempts", "0", "consul://127.0.0.1:1"],
			undefined,
			1,
			/^disco-registrator: cannot reach the agent at http:\/\/127.0.0.1:1: connection refused.*\n$/,
		],
		[
			"an unknown registry",
			["nomad://127.0.0.1:1"],
			undefined,
			1,
			/^disco-registrator: unknown registry "nomad:\/\/" .*\n$/,
		],
		["a wrong option", ["-bogus", "consul://"], undefined, 2, /^disco-registrator: unknown option -bogus.*\n$/],
	])("%s: prints one line and ends with the status", async (_, args, dockerHost, status, text) => {
		const env = dockerHost === undefined ? {} : { DOCKER_HOST: dockerHost };
		const { exitCode, stderr } = await outcome(process.execPath, ["dist/disco-registrator.js", ...args], { env });
		expect(stderr).toMatch(text);
		expect(exitCode).toBe(status);
	});
});
