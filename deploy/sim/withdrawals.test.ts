import { describe, expect, test } from "vitest";
import { pinOutcomes } from "./outcomes.ts";
import { good, runningWorld } from "./running-world.ts";
import type { Shape } from "./shapes.ts";
import type { World } from "./world.ts";

const withSetting = { ...good(2), setting: "new" };

/** Returns a world in which version 2 was rolled back. */
async function rolledBackWorld(shape: Partial<Shape> = {}): Promise<World> {
	const world = await runningWorld(shape);
	await world.deploy(good(2));
	await world.deploy(good(2), { isRollback: true });
	return world;
}

describe.each([
	["a tag for each version", {}],
	["one tag", { movesTag: true }],
	["a volume", { hasUploads: true }],
	["two machines that build their own images", { hosts: 2, buildsOnEachHost: true, movesTag: true }],
])("%s", (_, shape) => {
	test("a new setting goes to the image that serves", async () => {
		const world = await rolledBackWorld(shape);
		const Text = expect.stringContaining("-allow-rolled-back");

		expect(await world.deploy(withSetting)).toMatchObject({ Outcome: "deployed", Text });
		expect(await world.deploy(withSetting)).toMatchObject({ Outcome: "unchanged", Text });
		expect(world.versions()).toEqual([1]);
		expect(world.dockers[0]?.running("web")[0]?.description.Env).toContain("SETTING=new");
	});

	test("a fix needs no option", async () => {
		const world = await rolledBackWorld(shape);
		expect((await world.deploy(good(3)))?.Text).not.toContain("rolled back");
		expect(world.versions()).toEqual([3]);
	});

	test("the image returns on request, and then stays", async () => {
		const world = await rolledBackWorld(shape);
		await world.deploy(good(2), { allowsRolledBack: true });
		await world.deploy(withSetting);
		expect(world.versions()).toEqual([2]);
	});
});

test("a version that has failed in its deployment can be tried again", async () => {
	const world = await runningWorld();
	await world.deploy({ number: 2, behaviour: "500" });
	await world.deploy(withSetting);
	expect(world.versions()).toEqual([2]);
});

test("a failed fix does not end the rollback", async () => {
	const world = await rolledBackWorld();
	await world.deploy({ number: 3, behaviour: "500" });
	await world.deploy(withSetting);
	expect(world.versions()).toEqual([1]);
});

test("two rollbacks withdraw two images", async () => {
	const world = await runningWorld();
	for (const number of [2, 3]) await world.deploy(good(number));
	for (let left = 2; left > 0; left--) await world.deploy(good(3), { isRollback: true });

	for (const number of [3, 2]) await world.deploy({ ...good(number), setting: "new" });
	expect(world.versions()).toEqual([1]);
});

test("the rollback outlasts its containers", async () => {
	const world = await rolledBackWorld();
	world.dockers[0]?.all.splice(0);
	await world.deploy(good(2));
	expect(world.versions()).toEqual([1]);
});

test("plain Compose ends the rollback", async () => {
	const world = await rolledBackWorld();
	await world.composeUp(good(2));
	await world.wait(5_000);
	await world.deploy(withSetting);
	expect(world.versions()).toEqual([2]);
});

test("a new machine does not get the image either", async () => {
	const world = await runningWorld({ hosts: 2 });
	world.dockers[1]?.all.splice(0);
	await world.deploy(good(2), { nodes: ["m1"] });
	await world.deploy(good(2), { nodes: ["m1"], isRollback: true });

	expect((await world.deploy(good(2)))?.Outcome).toBe("refused");
	expect(world.versions()).toEqual([1]);
});

pinOutcomes("withdrawals.txt");
