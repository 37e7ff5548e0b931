import { expect, test } from "vitest";
import { createScene, runSteps } from "../balancer/sim/steps.ts";

test("a new container whose agent exits during an upgrade fails, and the old one keeps serving", async () => {
	const lines: string[] = [];
	const scene = createScene(1, (line) => lines.push(line));
	const { world, edge } = scene;
	const old = edge.start("old");
	let newer: typeof old | undefined;

	const play = async () => {
		await world.sleep(8_000);
		newer = edge.start("new");
		await world.sleep(30_000);
	};
	await runSteps(scene, play(), () => newer?.agent?.kill("SIGKILL"));

	expect([world.violation, newer?.exitCode, old.isListening, edge.isAttached]).toEqual([undefined, 1, true, true]);
	expect(lines).toContainEqual(expect.stringContaining("new logs: failed to take over: the agent exited"));
});
