import { expect, it } from "vitest";
import { FakeClock } from "../env/testing/index.ts";
import { DiscoError } from "../errors.ts";
import { Applier } from "./applier.ts";
import type { ApplierSettings, Observation, Steps } from "./steps.ts";

/** Starts an applier whose program has loaded "old". `fails` decides about each run of the command. */
function prepare(fails: (version: string) => boolean, more: Partial<Steps<string> & ApplierSettings<string>> = {}) {
	const clock = new FakeClock();
	const world = { file: "old", runs: [] as string[], observation: "unknown" as Observation };
	const onDue = () => void applier.advance();
	const inherited = { version: "old", isLoaded: true };

	const applier: Applier<string> = new Applier(
		{ name: "app", clock, retries: true, once: false, onDue, inherited, ...more },
		{
			isSame: (one, other) => one === other,
			async write(version) {
				world.file = version;
			},
			async load(version) {
				world.runs.push(version);
				if (fails(version)) throw new DiscoError("COMMAND_FAILED", "failed");
			},
			observe: () => world.observation,
			fallbackFor: (failed, _, good) => (failed === good ? undefined : good),
			onFailure() {},
			...more,
		},
	);

	/** Lets the time pass, and returns the versions with which the command has run. */
	async function elapse(seconds: number) {
		for (let second = 0; second < seconds; second++) {
			await applier.advance();
			await clock.advanceAsync(1_000);
		}
		return world.runs.splice(0);
	}
	return { applier, world, elapse };
}

it("runs the command once for a change, and not for the version that is loaded", async () => {
	const { applier, elapse } = prepare(() => false);
	applier.want("old");
	expect(await elapse(5)).toEqual([]);

	applier.want("new");
	expect([applier.isCurrent, await elapse(700), applier.isCurrent]).toEqual([false, ["new"], true]);
});

it("tries a version three times if only the previous one works", async () => {
	const { applier, world, elapse } = prepare((version) => version === "new");
	applier.want("new");
	expect(await elapse(700)).toEqual(["new", "old", "new", "old", "new", "old"]);
	expect([world.file, applier.problem?.isFinal]).toEqual(["old", true]);

	applier.want("old");
	expect([await elapse(5), applier.isCurrent]).toEqual([[], true]);
});

it("loads the previous version again if it is wanted after its rollback has failed", async () => {
	let isBroken = true;
	const { applier, elapse } = prepare(() => isBroken);
	applier.want("new");
	await elapse(700);

	isBroken = false;
	applier.want("old");
	expect([await elapse(5), applier.isCurrent]).toEqual([["old"], true]);
});

it("repeats the rollback of a version that verify has rejected, until it succeeds", async () => {
	let failures = 2;
	const verify = async (version: string) => {
		if (version === "new") throw new DiscoError("COMMAND_FAILED", "wrong");
	};
	const { applier, elapse } = prepare((version) => version === "old" && failures-- > 0, { verify });
	applier.want("new");
	expect([await elapse(700), applier.loaded]).toEqual([["new", "old", "old", "old"], "old"]);
});

it("runs the command at the start if it is unknown what the program has", async () => {
	const { applier, elapse } = prepare(() => false, { inherited: { version: "old", isLoaded: false } });
	expect([applier.isCurrent, await elapse(700), applier.isCurrent]).toEqual([false, ["old"], true]);
});

it("slows down for a program that dies after each start, but does not give up", async () => {
	const { world, elapse } = prepare(() => false);
	world.observation = "down";
	expect(await elapse(64)).toHaveLength(7);
	await elapse(3_600);
	expect((await elapse(600)).length).toBeGreaterThanOrEqual(9);
});

it("reloads a program that serves at most ten times in a row", async () => {
	const { world, elapse } = prepare(() => false);
	world.observation = "differs";
	expect(await elapse(3_600)).toHaveLength(10);

	world.observation = "down";
	expect(await elapse(1)).toContain("old");
});

it("forgets a failed repair as soon as the program is back", async () => {
	const { applier, world, elapse } = prepare(() => true);
	world.observation = "down";
	await elapse(100);
	expect(applier.isCurrent).toBe(false);

	world.observation = "current";
	expect([await elapse(100), applier.isCurrent]).toEqual([[], true]);
});

it("repeats a write without an end, and leaves the program alone meanwhile", async () => {
	let isFull = true;
	const write = async () => {
		if (isFull) throw new DiscoError("DESTINATION_UNWRITABLE", "full");
	};
	const { applier, elapse } = prepare(() => false, { write, retries: false });
	applier.want("new");
	expect([await elapse(3_600), applier.loaded]).toEqual([[], "old"]);

	isFull = false;
	expect([await elapse(31), applier.isCurrent]).toEqual([["new"], true]);
});

it("does not run a command whose attempts an earlier run of the tool has used up", async () => {
	const recordFor = (version: string) => ({ path: "mark", read: () => (version === "new" ? 2 : 0), async write() {} });
	const { applier, elapse } = prepare(() => false, { recordFor });
	applier.want("new");
	expect([await elapse(700), applier.problem?.error.code]).toEqual([[], "COMMAND_EXHAUSTED"]);

	applier.want("newer");
	expect([await elapse(5), applier.isCurrent]).toEqual([["newer"], true]);
});

it("ends the pause after a failure as soon as the program is seen with its files", async () => {
	let isBroken = true;
	const { applier, world, elapse } = prepare(() => isBroken, { fallbackFor: () => undefined });
	applier.want("new");
	await elapse(130);

	isBroken = false;
	world.observation = "current";
	expect([await elapse(1), applier.isCurrent]).toEqual([["new"], true]);
});
