import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { ReloadState, type Trouble } from "./reload-state.ts";

function start() {
	const clock = new FakeClock();
	const state = new ReloadState(clock);
	state.applied("one");

	/** Polls once a second, and returns the seconds at which a repair has run. */
	async function suffer(kind: Trouble["kind"], seconds: number, { text = "one", reload = () => {} } = {}) {
		const repairs: number[] = [];
		for (let second = 0; second < seconds; second++, clock.advance(1_000)) {
			state.observe({ kind, text: "trouble" });
			if (!state.needsRepair(text)) continue;
			repairs.push(second);
			state.beginRepair(text);
			reload();
		}
		return repairs;
	}
	return { clock, state, suffer };
}

it("starts a dead HAProxy with growing pauses, even if each start seems to succeed", async () => {
	const { clock, state, suffer } = start();
	const repairs = await suffer("down", 1_000, { reload: () => state.processReplaced() });
	expect(repairs.slice(0, 9)).toEqual([1, 2, 4, 8, 16, 32, 64, 124, 184]);
	expect(repairs.at(-1)).toBe(964);

	clock.advance(200_000);
	state.observe(undefined);
	expect(await suffer("down", 5)).toEqual([1, 2, 4]);
});

it("keeps the pauses while HAProxy replies only briefly", async () => {
	const { state, suffer } = start();
	await suffer("down", 17);
	state.observe(undefined);
	expect(await suffer("down", 10)).toEqual([]);
});

it("ignores single failures, and leaves a due reload to the template unless HAProxy is down", async () => {
	const { state, suffer } = start();
	expect(await suffer("down", 1)).toEqual([]);
	state.observe(undefined);
	expect(await suffer("down", 1)).toEqual([]);
	state.written("newStructure");
	expect(await suffer("differs", 100)).toEqual([]);
	expect(await suffer("down", 1)).toEqual([0]);
});

it("reloads once for each text if the socket has never worked", async () => {
	const { suffer } = start();
	expect(await suffer("unseen", 100)).toEqual([]);
	expect(await suffer("unseen", 100, { text: "two" })).toEqual([0]);
	expect(await suffer("unseen", 100, { text: "one" })).toEqual([0]);
});

it("reloads a serving HAProxy until it is replaced, but at most ten times for a text", async () => {
	const { state, suffer } = start();
	expect(await suffer("differs", 1_000)).toHaveLength(10);
	expect(await suffer("differs", 1_000, { text: "two", reload: () => state.processReplaced() })).toEqual([0]);
});

it("counts a repair as a repeat until HAProxy has been in sync, or the text changes", () => {
	const { state } = start();
	expect([state.beginRepair("one"), state.beginRepair("one"), state.beginRepair("two")]).toEqual([false, true, false]);
	state.observe(undefined);
	expect(state.takeNews()).toEqual(["recovered"]);
	state.observe(undefined);
	expect(state.takeNews()).toEqual([]);
	expect(state.beginRepair("two")).toBe(false);
});

it("keeps a new structure due when its servers change", () => {
	const { state } = start();
	const phases = (["applied", "newServers", "applied", "newStructure", "newServers"] as const).map((phase) => {
		state.written(phase);
		return state.phase;
	});
	expect(phases).toEqual(["applied", "newServers", "newServers", "newStructure", "newStructure"]);
});
