import { setImmediate } from "node:timers/promises";
import { Containers } from "./containers.ts";
import { Edge } from "./edge.ts";
import type { Scene } from "./events.ts";
import { Isolation } from "./isolation.ts";
import { World } from "./world.ts";

export type Trace = (line: string) => void;

export function createScene(seed: number, trace?: Trace, hasLeases = false): Scene {
	const world = new World(seed, trace, hasLeases);
	const edge = new Edge(world);
	const report = () => world.clock.after(world.between(1, 50), () => edge.containersChanged(containers.services()));
	const containers: Containers = new Containers(world, report);
	return { world, edge, containers };
}

/**
 * Runs one timer after the other until `play` has ended or an invariant is broken, and returns the number of steps. A
 * step is a timer with all the promise callbacks that follow from it.
 */
export async function runSteps(scene: Scene, play: Promise<void>, afterStep?: () => void): Promise<number> {
	const { world, edge } = scene;
	let hasEnded = false;
	world.start(play.then(() => (hasEnded = true)));

	const isolation = new Isolation(scene);
	let steps = 0;
	await setImmediate();
	for (; !hasEnded && world.violation === undefined && world.clock.runNext(); steps++) {
		await promisesSettled();
		if (!edge.isAttached) world.disturb(0);
		isolation.check();

		if (afterStep === undefined) continue;
		afterStep();
		await promisesSettled();
	}

	if (!hasEnded && world.violation === undefined) world.fail("converges: all processes are waiting for each other");
	return steps;
}

/**
 * Resolves when no promise callbacks are left, provided that it is called after an `await`. This is faster than
 * `setImmediate`.
 */
function promisesSettled(): Promise<void> {
	return new Promise((resolve) => process.nextTick(resolve));
}
