import { describe, expect, test } from "vitest";
import { pinOutcomes } from "./outcomes.ts";
import type { OwnProxyModel } from "./own-proxy.ts";
import { good, plainShape, runningWorld } from "./running-world.ts";
import { killedAfter } from "./scenario.ts";
import type { Shape } from "./shapes.ts";
import { World } from "./world.ts";

// The application has no route. Its visitors come through the user's own proxy, whose file disco-template writes.

async function visitedWorld(shape: Partial<Shape> = {}, settings: Partial<OwnProxyModel> = {}) {
	const world = await runningWorld({ hasOwnProxy: true, restarts: true, replicas: 2, ...shape });
	await world.wait(1_000);
	const proxy = Object.assign(world.cluster.ownProxy as OwnProxyModel, settings);
	world.sendVisitors(5);
	await world.wait(5_000);
	return { world, proxy };
}

const countFailed = ({ cluster }: World) => cluster.visits.filter(({ isFailed }) => isFailed).length;

async function expectNoHarm(world: World, version: number): Promise<void> {
	await world.wait(20_000);
	expect([world.versions(), countFailed(world)]).toEqual([[version], 0]);
}

describe.each<[string, Partial<Shape>, Partial<OwnProxyModel>]>([
	["two replicas", {}, {}],
	["one replica", { replicas: 1 }, {}],
	["two machines", { hosts: 2 }, {}],
	["a health check", { hasHealthCheck: true }, {}],
	["no grep", { lacksGrep: true }, {}],
	["HAProxy's socket", {}, { loadsBy: "runtime" }],
	["a reload by -exec", {}, { loadsBy: "exec" }],
	["a template that waits for 20 s", {}, { waitMs: 20_000 }],
	["responses that take 25 s", {}, { responseMs: 25_000 }],
])("%s", (_, shape, settings) => {
	test("a good version, and a rollback", async () => {
		const { world } = await visitedWorld(shape, settings);
		expect((await world.deploy(good(2)))?.Text).not.toMatch(/route/);
		await expectNoHarm(world, 2);

		await world.deploy(good(2), { isRollback: true });
		await expectNoHarm(world, 1);
	});

	test("v2 returns 500", async () => {
		const { world } = await visitedWorld(shape, settings);
		expect((await world.deploy({ number: 2, behaviour: "500" }))?.Outcome).toBe("rolled-back");
		await expectNoHarm(world, 1);
	});
});

test.for(["crashes", "never-listens", "hangs", "400"] as const)("v2 is %s", async (behaviour) => {
	const { world } = await visitedWorld();
	expect((await world.deploy({ number: 2, behaviour }))?.Outcome).toBe("rolled-back");
	await expectNoHarm(world, 1);
});

for (const behaviour of ["slow", "crashes-later", "page"] as const)
	test(`v2 is ${behaviour}`, async () => {
		const { world } = await visitedWorld({ replicas: 1 });
		const report = await world.deploy({ number: 2, behaviour });
		expect(report?.Outcome).toBe(["slow", "page"].includes(behaviour) ? "deployed" : "rolled-back");
	});

describe.each(["gone", "hangs", "reload fails"] as const)("the tool's state is '%s'", (state) => {
	test("from the start", async () => {
		const { world } = await visitedWorld({}, { state });
		expect((await world.deploy(good(2)))?.Text).toContain("/etc/nginx/upstreams.conf on m1");
		await expectNoHarm(world, 1);
	});

	for (const [name, fileLength] of [
		["once the file has both versions", 4],
		["once the file has only the new version, and Ctrl-C follows", 2],
	] as const)
		test(name, async () => {
			const { world, proxy } = await visitedWorld();
			proxy.onLoaded = ({ length }) => Object.assign(proxy, length === fileLength && { state });

			const interruption = fileLength === 2 ? ({ kind: "ctrl-c", afterMs: 9_000 } as const) : undefined;
			await world.deploy(good(2), { interruption });
			await world.wait(20_000);
			expect([world.versions().includes(1), world.works()]).toEqual([true, true]);
		});
});

test("the tool is gone, and the service must stop first", async () => {
	const { world } = await visitedWorld({ replicas: 1, hasUploads: true }, { state: "gone" });
	expect((await world.deploy(good(2)))?.Outcome).toBe("refused");
	await expectNoHarm(world, 1);
});

test("the proxy is down, and the service must stop first", async () => {
	const { world } = await visitedWorld({ replicas: 1, hasUploads: true }, { state: "proxy is down" });
	expect((await world.deploy(good(2)))?.Outcome).toBe("refused");
	await expectNoHarm(world, 1);
});

test.for([false, true])("one of two machines is in maintenance, with a volume: %s", async (hasUploads) => {
	const { world } = await visitedWorld({ hosts: 2, replicas: 1, hasUploads }, { nodeInMaintenance: "m1" });
	expect((await world.deploy(good(2)))?.Outcome).toBe("deployed");
});

test("the template reads the service, but prints none of its instances", async () => {
	const { world } = await visitedWorld({}, { printsNothing: true });
	expect((await world.deploy(good(2)))?.Outcome).toBe("deployed");
});

test.for([1, 2])("no template uses %i replicas", async (replicas) => {
	const world = new World({ ...plainShape, hasOwnProxy: true, restarts: true, replicas });
	(world.cluster.ownProxy as OwnProxyModel).state = "absent";
	await world.deploy(good(1));
	const report = await world.deploy(good(2));
	expect(report?.Services[0]?.Action).toBe(replicas === 1 ? "stop-first" : "start-first");
	expect(report?.Text).toContain("not checked");
});

test.for([1, 2])("the tool of %i replicas was stopped after the last release", async (replicas) => {
	const { world, proxy } = await visitedWorld({ replicas });
	await world.deploy(good(2));
	proxy.state = "absent";

	expect((await world.deploy(good(3)))?.Outcome).toBe("refused");
	expect((await world.deploy(good(2), { isRollback: true }))?.Outcome).toBe("refused");
	proxy.state = "runs";
	await world.deploy(good(3));
	await expectNoHarm(world, 3);
});

test("the tool was stopped after the first release", async () => {
	const { world } = await visitedWorld({}, { state: "absent" });
	expect((await world.deploy(good(2)))?.Outcome).toBe("refused");
	await expectNoHarm(world, 1);
});

test("a worker that no file uses stops first", async () => {
	const { world } = await visitedWorld({ hasWorker: true });
	const actions = (await world.deploy(good(2)))?.Services.map(({ Service, Action }) => `${Service} ${Action}`);
	expect(actions).toEqual(["web start-first", "worker stop-first"]);
});

test("the previous version returns 500, and the new one fixes that", async () => {
	const { world } = await visitedWorld();
	for (const { image } of world.dockers[0]?.running("web") ?? []) Object.assign(image, { behaviour: "500" });
	expect((await world.deploy(good(2)))?.Outcome).toBe("deployed");
});

test("a machine is added with a bad version", async () => {
	const { world } = await visitedWorld({ hosts: 2 });
	for (const docker of world.dockers.slice(1)) docker.all.splice(0);
	await world.wait(2_000);

	const failedBefore = countFailed(world);
	await world.deploy({ number: 2, behaviour: "500" });
	expect([world.versions(), countFailed(world)]).toEqual([[1], failedBefore]);
});

describe.each([1, 2])("a volume on %i machines", (hosts) => {
	const shape = { hosts, replicas: 1, hasUploads: true, writesAtStart: true };

	test("a good version, and a rollback", async () => {
		const { world } = await visitedWorld(shape);
		await world.deploy(good(2));
		await world.deploy(good(2), { isRollback: true });
		expect([world.versions(), countFailed(world) > 0]).toEqual([[1], hosts === 1]);
	});

	test("v2 returns 500", async () => {
		const { world } = await visitedWorld(shape);
		await world.deploy({ number: 2, behaviour: "500" });
		expect([world.versions(), world.cluster.visits.some(({ version }) => version === 2)]).toEqual([[1], false]);
	});
});

describe.each([1_000, 4_500, 8_000])("after %i ms", (afterMs) => {
	test("Ctrl-C", async () => {
		const { world } = await visitedWorld();
		await world.deploy(good(2), { interruption: { kind: "ctrl-c", afterMs } });
		expect([world.versions().length, countFailed(world)]).toEqual([1, 0]);
	});

	for (const pauseMs of [1_000, 30_000])
		test(`the command is killed, and repeated ${pauseMs} ms later`, async () => {
			const { world } = await visitedWorld();
			await world.deploy(good(2), killedAfter(afterMs));
			await world.wait(pauseMs);
			await world.deploy(good(2));
			await expectNoHarm(world, 2);
		});
});

test("the command is killed while a bad version is in standby", async () => {
	const { world } = await visitedWorld();
	await world.deploy({ number: 2, behaviour: "500" }, killedAfter(3_000));
	await world.wait(30_000);
	await world.deploy(good(1));
	expect(world.versions()).toEqual([1]);
});

pinOutcomes("own-proxy.txt");
