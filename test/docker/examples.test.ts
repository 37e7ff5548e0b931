import { afterAll, describe, it } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { useBridgeAgent } from "./bridge-agent.ts";

/** Runs the examples that need an engine as their pages describe, with images that were created without a registry. */
const socket = (process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock").replace(/^unix:\/\//, "");

describe("examples with containers", () => {
	const env = { DOCKER_SOCK: socket };
	const compose = (...args: string[]) =>
		succeed("docker", ["compose", "--ansi", "never", "-f", "examples/kubernetes/compose.yaml", ...args], {
			env,
			timeoutMs: 120_000,
		});

	const bridge = useBridgeAgent();
	afterAll(async () => {
		await outcome("docker", ["compose", "-f", "examples/kubernetes/compose.yaml", "down", "-t", "1"], { env });
	});

	it("kubernetes: a container that is not alive is restarted, and the number stays the same", async () => {
		await compose("up", "-d", "--no-build");
		const inspect = async (format: string) =>
			(await succeed("docker", ["inspect", "pods-pod-1", "--format", format])).trim();
		const healthy = async () => {
			const response = await fetch(`http://${bridge()}:8500/v1/health/service/pod?passing`);
			return ((await response.json()) as unknown[]).length;
		};
		await eventually("two healthy pods", async () => (await healthy()) === 2, 60_000);
		const before = Number(await inspect("{{.RestartCount}}"));
		await succeed("docker", ["exec", "pods-pod-1", "touch", "/tmp/sick"]);
		await eventually("a new beginning", async () => Number(await inspect("{{.RestartCount}}")) > before, 60_000);
		await eventually("it is healthy", async () => (await inspect("{{.State.Health.Status}}")) === "healthy", 60_000);
		await eventually("two healthy pods", async () => (await healthy()) === 2, 60_000);
	});
});
