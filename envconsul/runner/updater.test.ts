import { describe, expect, test } from "vitest";
import { configFor, setups, World } from "../testing/world.ts";

async function start(args: readonly string[], prepare: (world: World) => void = () => {}) {
	const world = new World(configFor(args));
	prepare(world);
	world.start();
	const pass = (ms = 60_000) => world.clock.advanceAsync(ms);
	await pass(20_000);

	const change = (value: string, ms?: number) => {
		world.set(value);
		return pass(ms);
	};
	return { world, pass, change, isReady: () => world.runner?.status().isReady };
}

describe("a program that exits with an error after a change", () => {
	test.each(["restart with a file", "signal"] as const)("gets its previous variables: %s", async (setup) => {
		const { world, change, isReady } = await start(setups[setup]);
		await change("bad", 900_000);

		expect(world.loads).toEqual(["first", "bad", "first", "bad", "first", "bad", "first"]);
		expect([world.served, world.disk.value, isReady()]).toEqual(["first", "first", true]);
		expect(world.warning).toMatch(/app exited with status 1 after A changed.*previous variables/);

		await change("fixed");
		expect([world.served, world.isOk]).toEqual(["fixed", true]);
	});

	test("does not go back to variables that were still on trial", async () => {
		const { world, change } = await start(setups.restart, (each) => Object.assign(each, { crashMs: 9_000 }));
		await change("bad1", 4_000);
		await change("bad2", 900_000);
		expect([world.served, world.exitCodes]).toEqual(["first", []]);
	});

	test("is not restarted when the change is taken back", async () => {
		const { world, change } = await start(setups.restart);
		await change("bad");
		await change("first");
		expect([world.loads.length, world.isOk]).toEqual([7, true]);
	});

	test.each([
		["after more than ten seconds", [], (world: World) => Object.assign(world, { crashMs: 10_001 })],
		["with -compat", ["-compat"], () => {}],
		["if a previous secret is about to expire", [], (world: World) => world.replaceSecret(600_000)],
	])("ends disco-env %s", async (_, args, prepare) => {
		const { world, change } = await start([...args, "app"]);
		prepare(world);
		await change("bad");
		expect([world.loads, world.exitCodes]).toEqual([["first", "bad"], [1]]);
	});

	test("stays down after a stop signal", async () => {
		const { world, change, pass } = await start(setups.restart);
		await change("second", 4_000);
		world.runner?.signal("SIGTERM");
		await pass();
		expect([world.loads, world.exitCodes]).toEqual([["first", "second"], [143]]);
	});
});

describe("a file that somebody else has changed", () => {
	test.each([
		["command", ["first", "first"]],
		["signal", ["first", "first"]],
		["restart with a file", ["first"]],
	] as const)("is written again within a minute: %s", async (setup, loads) => {
		const { world, pass } = await start(setups[setup]);
		world.disk.text = "A=foreign\n";
		await pass();
		expect([world.disk.value, world.disk.foreignCopy, world.loads]).toEqual(["first", "A=foreign\n", loads]);
	});

	test("stays while the agent is away, which warns but fails no /ready", async () => {
		const { world, pass, isReady } = await start(setups.command);
		world.isAgentUp = false;
		world.disk.text = undefined;
		await pass(600_000);
		expect([world.disk.text, isReady(), world.warning]).toEqual([undefined, true, expect.stringMatching(/somebody/)]);

		world.isAgentUp = true;
		await pass();
		expect([world.disk.value, world.isOk]).toEqual(["first", true]);
	});

	test("is left to a program that keeps changing it", async () => {
		const { world, pass } = await start(setups.command);
		for (let count = 0; count < 60; count++) {
			await pass(13_000);
			world.disk.text = "A=foreign\n";
		}
		expect([world.loads.length, world.warning]).toEqual([4, expect.stringMatching(/keeps changing/)]);
	});

	test("is not the file that the command edits itself", async () => {
		const { world, pass } = await start(setups.command, (each) => Object.assign(each, { commandFault: "edits" }));
		await pass(600_000);
		expect([world.loads, world.isOk]).toEqual([["first"], true]);
	});
});

describe("the -on-change command", () => {
	test.each([
		[[], ["first"]],
		[["-once"], []],
		[["-compat"], []],
	])("at a start with a current file and %j, runs with %j", async (args, loads) => {
		const { world } = await start([...args, ...setups.command], ({ disk }) =>
			Object.assign(disk, { text: "A=first\n" }),
		);
		expect(world.loads).toEqual(loads);
	});

	test("keeps the new file after a timeout, and runs once more", async () => {
		const { world, change } = await start(setups.command);
		world.commandFault = "hangs";
		await change("second", 900_000);
		expect([world.loads, world.disk.value, world.isOk]).toEqual([["first", "second", "second"], "second", false]);
	});

	test("is reported once it has run for a minute, and until it ends", async () => {
		const changeLimits = { timeoutMs: 90_000, killTimeoutMs: 0 };
		const { world, change, pass } = await start(setups.command, ({ config }) =>
			Object.assign(config, { changeLimits }),
		);
		world.commandFault = "hangs";
		await change("second", 59_000);
		expect(world.warning).toBeUndefined();
		await pass(2_000);
		expect(world.warning).toMatch(/more than a minute/);

		world.commandFault = undefined;
		await pass();
		expect(world.isOk).toBe(true);
	});
});
