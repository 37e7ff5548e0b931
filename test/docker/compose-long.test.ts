import { describe, it } from "vitest";
import { eventually, succeed } from "../support/programs.ts";
import { serveContainerByHand, useDemo } from "./compose-demo.ts";
import { answeringExactly, compose, healthyCount } from "./compose-project.ts";

describe("docker compose up demo", () => {
	const demo = useDemo();

	it("sends one trace of the container that was started by hand, and its times agree with the metrics", async () => {
		const receiver = demo.receiver();
		await healthyCount(2);
		const startedByHand = await serveContainerByHand(2);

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
	});

	it("follows changes after the agent's container was restarted", async () => {
		await compose("up", "--no-build", "-d", "--no-recreate", "--scale", "api=4", "api");
		await healthyCount(4);
		await succeed("docker", ["stop", "disco-api-1"]);
		await healthyCount(3);

		await succeed("docker", ["restart", "disco-disco-1"]);
		await succeed("docker", ["stop", "disco-api-2"]);
		await healthyCount(2);

		await succeed("docker", ["start", "disco-api-1", "disco-api-2"]);
		await answeringExactly(4);
	});
});
