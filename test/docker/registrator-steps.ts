import { afterAll, afterEach, beforeAll, it } from "vitest";
import { type Background, background, succeed } from "../support/programs.ts";
import { type Agent, removeContainers, runMany, start, waitForServiceCount } from "./registrator-world.ts";

/** Runs the agent and a registrator for the tests of a group, and removes the containers after each test. */
export function useRegistrator(agent: Agent) {
	const words = ["dist/disco-registrator.js", "-internal", `consul://${agent.address}:8500`];
	const running = {
		...({} as { registry: Background; registrator: Background }),
		startRegistrator(): void {
			running.registrator = background(process.execPath, words);
		},
	};

	beforeAll(async () => {
		await removeContainers();
		running.registry = await start(agent);
		running.startRegistrator();
	});
	afterEach(async () => {
		await removeContainers();
		await waitForServiceCount(agent.address, 0);
	});
	afterAll(async () => {
		await running.registrator?.stop();
		await running.registry?.stop("SIGKILL");
	});

	return running;
}

/** Declares a test that kills `count` containers with one command. */
export function testBurst(agent: Agent, count: number): void {
	it(`loses nothing when ${count} containers are killed at the same time`, async () => {
		const names = await runMany(count);
		await waitForServiceCount(agent.address, count);
		await succeed("docker", ["kill", ...names]);
		await waitForServiceCount(agent.address, 0);
	});
}
