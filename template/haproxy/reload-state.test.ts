import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { ReloadState } from "./reload-state.ts";

it("ignores brief trouble, and leaves a due reload to the template unless HAProxy is down", () => {
	const clock = new FakeClock();
	const state = new ReloadState(clock);
	const suffer = (kind: "down" | "differs", ms: number) => {
		state.observe({ kind, text: "trouble" });
		clock.advance(ms);
		return state.trouble?.kind;
	};

	expect(suffer("down", 500)).toBeUndefined();
	state.observe(undefined);
	expect([suffer("down", 500), suffer("differs", 500)]).toEqual([undefined, "differs"]);

	state.written("newStructure");
	expect([suffer("differs", 100_000), suffer("down", 0)]).toEqual([undefined, "down"]);
});

it("knows that another reload of a text cannot help, until HAProxy has been in sync", () => {
	const state = new ReloadState(new FakeClock());
	state.reloaded("one");
	state.observe({ kind: "differs", text: "trouble" });
	expect([state.hasReloaded("one"), state.hasReloaded("two")]).toEqual([true, false]);

	state.observe(undefined);
	expect(state.hasReloaded("one")).toBe(false);
});

it("keeps a new structure due when its servers change", () => {
	const state = new ReloadState(new FakeClock());
	const phases = (["applied", "newServers", "applied", "newStructure", "newServers"] as const).map((phase) => {
		state.written(phase);
		return state.phase;
	});
	expect(phases).toEqual(["applied", "newServers", "newServers", "newStructure", "newStructure"]);
});
