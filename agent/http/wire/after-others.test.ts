import { afterEach, expect, it, vi } from "vitest";
import { afterOtherTasks } from "./after-others.ts";

afterEach(() => void vi.restoreAllMocks());

/** Returns how many turns another task gets first if each one takes this long. */
async function turnsBefore(turnMs: number): Promise<number> {
	let turns = 0;
	let isOver = false;
	vi.spyOn(performance, "now").mockImplementation(() => turns * turnMs);
	const other = () => {
		turns++;
		if (!isOver) setImmediate(other);
	};
	setImmediate(other);
	await new Promise<void>(afterOtherTasks);
	isOver = true;
	return turns;
}

it("waits for several short turns, but only for one long one", async () => {
	expect(await turnsBefore(0.1)).toBe(4);
	expect(await turnsBefore(5)).toBe(1);
});
