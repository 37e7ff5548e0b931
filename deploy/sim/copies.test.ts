import { describe, expect, test } from "vitest";
import type { DockerModel } from "./docker.ts";
import { pinOutcomes } from "./outcomes.ts";
import { good, runningWorld } from "./running-world.ts";
import type { Shape } from "./shapes.ts";
import type { World } from "./world.ts";

const bad = { number: 2, behaviour: "500" } as const;

/** Returns a site that writes at each start. `copiedAtStart` lists the copied versions whenever version 1 starts. */
async function writingSite(shape: Partial<Shape> = {}) {
	const world = await runningWorld({ hasUploads: true, writesAtStart: true, restarts: true, ...shape });
	const docker = world.dockers[0] as DockerModel;
	const copiedAtStart: number[][] = [];

	const { onStart } = docker;
	docker.onStart = (container) => {
		if (container.image.version === 1) copiedAtStart.push(docker.copies.map(({ version }) => version));
		onStart(container);
	};
	world.sendVisitors(1);
	return { world, docker, copiedAtStart };
}

describe.each<[string, (world: World) => ReturnType<World["deploy"]>]>([
	["v2 fails", (world) => world.deploy(bad)],
	["v2 is rolled back later", (world) => world.deploy(good(2)).then(() => world.deploy(good(2), { isRollback: true }))],
	["the previous tag is deployed", (world) => world.deploy(good(2)).then(() => world.deploy(good(1)))],
])("%s", (_, goBack) => {
	test("and has written", async () => {
		const { world, docker, copiedAtStart } = await writingSite();
		const report = await goBack(world);

		expect([world.versions(), copiedAtStart]).toEqual([[1], [[2]]]);
		expect(report?.Text).toContain(`the volume ${docker.copies[0]?.volume}.`);
	});

	test("and has written nothing, on a full disk", async () => {
		const { world, docker } = await writingSite({ writesAtStart: false });
		docker.copyResult = "no room";
		expect((await goBack(world))?.Text).not.toMatch(/cop(y|ied)/);
		expect(world.versions()).toEqual([1]);
	});

	test("with huge volumes", async () => {
		const { world } = await writingSite({ hasHugeVolumes: true, writesAtStart: false });
		await goBack(world);
		expect(world.versions()).toEqual([1]);
	});

	test.for(["no room", "failed"] as const)("and the copy ends with '%s'", async (copyResult) => {
		const { world, docker, copiedAtStart } = await writingSite();
		Object.assign(docker, { copyResult });

		expect((await goBack(world))?.Text).toMatch(/were not copied, because .* That version stays/);
		expect([world.versions(), copiedAtStart]).toEqual([[2], []]);
	});

	test("without room, but with failure_action: rollback", async () => {
		const { world, docker } = await writingSite({ alwaysRollsBack: true });
		docker.copyResult = "no room";
		expect((await goBack(world))?.Text).toContain("were not copied");
		expect(world.versions()).toEqual([1]);
	});
});

test("replicas that share their files are rolled back", async () => {
	const { world, copiedAtStart } = await writingSite({ replicas: 2 });
	await world.deploy(good(2));
	await world.deploy(good(2), { isRollback: true });
	expect(copiedAtStart).toEqual([[2], [2]]);
});

test("going forward copies nothing", async () => {
	const { world, docker } = await writingSite();
	for (const version of [good(2), { ...good(2), setting: "new" }, good(3)]) await world.deploy(version);
	expect(docker.copies).toEqual([]);
});

test("a copy stays as long as its release", async () => {
	const { world, docker } = await writingSite();
	await world.deploy(bad);

	const counts: number[] = [];
	for (const number of [3, 4, 5]) {
		await world.deploy(good(number));
		counts.push(docker.copies.length);
	}
	expect(counts).toEqual([1, 1, 0]);
});

pinOutcomes("copies.txt");
