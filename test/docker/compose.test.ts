import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { longIt } from "../support/long.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import {
	answeringExactly,
	compose,
	composeDown,
	composeEnvironment,
	curl,
	healthyCount,
	servingInstances,
} from "./compose-project.ts";
import { receiveTelemetry, type TelemetryReceiver } from "./telemetry-receiver.ts";

// Tests `docker compose up demo` from the README with a real engine and a real HAProxy, like a user would: with curl
// and dig.

const dig = async (...args: string[]) =>
	(await succeed("dig", ["@127.0.0.1", "-p", "8600", "+short", "+time=10", "+tries=1", ...args]))
		.trim()
		.split("\n")
		.filter(Boolean);

describe("docker compose up demo", () => {
	let startedByHand = "";
	let demoOutput = "";
	let receiver: TelemetryReceiver;

	beforeAll(async () => {
		const format = "{{(index .IPAM.Config 0).Gateway}}";
		receiver = await receiveTelemetry();
		const host = (await succeed("docker", ["network", "inspect", "bridge", "--format", format])).trim();
		composeEnvironment["DISCO_TELEMETRY"] = `http://${host}:${receiver.port}?encoding=json`;
		demoOutput = await compose("up", "--no-build", "demo");
	});

	afterAll(async () => {
		await composeDown();
		receiver.close();
		const left = await succeed("docker", ["ps", "-aq", "--filter", "label=disco-test"]);
		for (const container of left.split("\n").filter(Boolean)) await outcome("docker", ["rm", "-f", container]);
	});

	it("ends with status 0 after a tour that names every part", async () => {
		const status = (await succeed("docker", ["inspect", "disco-demo-1", "--format", "{{.State.ExitCode}}"])).trim();
		expect(`${status}\n${demoOutput}`).toMatch(/^0\n/);
		for (const part of [
			"The registry",
			"DNS",
			"The load balancer",
			"The key-value store",
			"demo: everything was seen",
		]) {
			expect(demoOutput).toContain(part);
		}
	});

	it("answers DNS queries over UDP and TCP", async () => {
		const instances = await healthyCount(2);
		const addresses = instances.map(({ Service }) => Service.Address).sort();
		expect((await dig("api.service.consul")).sort()).toEqual(addresses);
		expect((await dig("+tcp", "api.service.consul")).sort()).toEqual(addresses);
		expect(await dig("api.service.consul", "SRV")).toHaveLength(2);
		expect(await dig("api.haproxy.service.consul")).toHaveLength(1);
	});

	it("serves both instances through HAProxy", async () => {
		expect((await answeringExactly(2)).size).toBe(2);
	});

	it("follows `docker compose up --scale api=4`", async () => {
		await compose("up", "--no-build", "-d", "--no-recreate", "--scale", "api=4", "api");
		await healthyCount(4);
		await answeringExactly(4);
	});

	it("follows `docker stop`, without a failed request", async () => {
		const stopping = succeed("docker", ["stop", "disco-api-1"]);
		const responses = await servingInstances(40);
		await stopping;
		expect(responses.size).toBeGreaterThanOrEqual(3);
		await healthyCount(3);
		await answeringExactly(3);
	});

	it("serves a container started by hand: docker run -e SERVICE_5000_NAME=api IMAGE", async () => {
		const container = (
			await succeed("docker", ["run", "-d", "--label", "disco-test", "-e", "SERVICE_5000_NAME=api", "disco-demo-api"])
		).trim();
		await healthyCount(4);
		await eventually("the container answers through HAProxy", async () =>
			(await servingInstances(8)).has(container.slice(0, 12)),
		);
		startedByHand = (await succeed("docker", ["inspect", container, "--format", "{{.Name}}"])).trim().slice(1);
		await succeed("docker", ["rm", "-f", container]);
		await healthyCount(3);
	});

	it("adds another service to the routes, and removes it when it has stopped", async () => {
		const web = ["-s", "-o", "/dev/null", "-w", "%{http_code}", "-H", "Host: web.localhost", "http://127.0.0.1:8080/"];
		expect(await curl(...web)).toBe("404");
		const container = (
			await succeed("docker", ["run", "-d", "--label", "disco-test", "-e", "SERVICE_5000_NAME=web", "disco-demo-api"])
		).trim();
		await eventually("web answers through HAProxy", async () => (await curl(...web)) === "200");
		await eventually("it has a name", async () => (await dig("web.haproxy.service.consul")).length === 1);
		await succeed("docker", ["rm", "-f", container]);
		await eventually("web is unknown again", async () => (await curl(...web)) === "404");
		await answeringExactly(3);
	});

	longIt(
		"sends one trace of the container that was started by hand, and its times agree with the metrics",
		async () => {
			const isComplete = (names: readonly string[]) =>
				["event", "register", "raft", "watch"].every((name) => names.includes(name)) &&
				(names.includes("command") || names.includes("runtime"));
			await eventually(
				"a trace with every step",
				() =>
					receiver
						.traces()
						.some(
							({ instance, steps }) =>
								instance.includes(`:${startedByHand}:`) && isComplete(steps.map(({ name }) => name)),
						),
				60_000,
			);
			// The agent sends its metrics every ten seconds, and the traces in between.
			await eventually(
				"metrics with the same times",
				() => {
					const steps = receiver.traces().flatMap((trace) => trace.steps);
					const measured = receiver.propagation();
					if (!measured.has("event") || !measured.has("total")) return false;
					return [...measured].every(([step, { count, seconds }]) => {
						// This is the duration of the whole trace, not of a step.
						if (step === "total") return true;
						const same = steps.filter(({ name }) => name === step);
						const sum = same.reduce((total, each) => total + each.seconds, 0);
						return same.length === count && Math.abs(sum - seconds) < 0.001 * count;
					});
				},
				60_000,
			);
		},
	);

	longIt("follows changes after the agent's container was restarted", async () => {
		await succeed("docker", ["restart", "disco-disco-1"]);
		await succeed("docker", ["stop", "disco-api-2"]);
		await healthyCount(2);

		await succeed("docker", ["start", "disco-api-1", "disco-api-2"]);
		await answeringExactly(4);
	});

	it("publishes on loopback only", async () => {
		const ports = await succeed("docker", ["ps", "--format", "{{.Ports}}"]);
		const published = [...ports.matchAll(/(\S+):\d+->/g)].map((match) => match[1]);
		expect(published.length).toBeGreaterThanOrEqual(4);
		expect(new Set(published)).toEqual(new Set(["127.0.0.1"]));
	});
});
