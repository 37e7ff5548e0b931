import { expect, it, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { EmptyHold } from "./empty-hold.ts";

const holdMs = 10_000;

/** Passes results, written as `INSTANCES@INDEX`, to the hold. */
function receive(hold: EmptyHold, results: string) {
	return results.split(" ").map((result) => {
		const [count = 0, index = 0] = result.split("@").map(Number);
		const accept = vi.fn();
		return { accept, isHeld: hold.holdOrAccept(count, index, accept) };
	});
}

it.each([
	["an empty result with a lower index", false, "2@10 0@9", true],
	["a second one, although its index has grown", false, "2@10 0@3 0@4", true],
	["an empty first result if HAProxy has servers", true, "0@99", true],
	["an empty first result if HAProxy has no servers", false, "0@1", false],
	["an empty result with a higher index", false, "2@10 0@11", false],
	["an empty result with the same index", true, "2@10 0@10", false],
	["instances with a lower index", false, "2@10 1@3", false],
	["a deregistration after the instances have come back", false, "2@10 0@3 2@4 0@5", false],
	["a lower index if the service was empty already", false, "2@10 0@11 0@3", false],
])("holds back %s (%s, %s): %s", (_, hadServers, results, isHeld) => {
	const last = receive(new EmptyHold(new FakeClock(), holdMs, hadServers), results).at(-1);
	expect([last?.isHeld, last?.accept.mock.calls.length]).toEqual([isHeld, isHeld ? 0 : 1]);
});

it("accepts the empty result when the time is over, and does not hold back the next one", () => {
	const clock = new FakeClock();
	const hold = new EmptyHold(clock, holdMs, true);
	const [held] = receive(hold, "0@3");

	clock.advance(holdMs - 1);
	expect(held?.accept).not.toHaveBeenCalled();
	clock.advance(1);
	expect(held?.accept).toHaveBeenCalledOnce();
	expect(receive(hold, "0@4")).toMatchObject([{ isHeld: false }]);
});

it.each<[string, (hold: EmptyHold) => void]>([
	["the instances come back", (hold) => receive(hold, "2@4")],
	["the hold is cancelled", (hold) => hold.cancel()],
])("never accepts the empty result if %s", (_, interrupt) => {
	const clock = new FakeClock();
	const hold = new EmptyHold(clock, holdMs, true);
	const [held] = receive(hold, "0@3");

	interrupt(hold);
	clock.advance(holdMs);
	expect(held?.accept).not.toHaveBeenCalled();
});

it("holds nothing back if the time is 0", () => {
	expect(receive(new EmptyHold(new FakeClock(), 0, true), "0@3")).toMatchObject([{ isHeld: false }]);
});
