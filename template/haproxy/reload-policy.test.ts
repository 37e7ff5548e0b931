import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createReloadPolicy } from "./reload-policy.ts";

function started() {
	const clock = new FakeClock();
	const useless: string[] = [];
	return {
		clock,
		useless,
		...createReloadPolicy(clock, (socket, lacking) => useless.push(`${socket} ${lacking.join()}`)),
	};
}

it("reloads once for what a new process also lacks, and again for something else", () => {
	const { selectFixableItems, begin, processChanged, useless, reset } = started();
	expect(selectFixableItems("s", ["api/a"])).toEqual(["api/a"]);
	begin("s", ["api/a"]);
	processChanged("s");
	expect(selectFixableItems("s", ["api/a"])).toEqual([]);
	expect(selectFixableItems("s", ["api/a"])).toEqual([]);
	expect(useless).toEqual(["s api/a"]);
	expect(selectFixableItems("s", ["api/a", "api/b"])).toEqual(["api/b"]);

	// The server was present in between.
	expect(selectFixableItems("s", [])).toEqual([]);
	expect(selectFixableItems("s", ["api/a"])).toEqual(["api/a"]);

	begin("s", ["api/a"]);
	processChanged("s");
	expect(selectFixableItems("s", ["api/a"])).toEqual([]);

	reset();
	expect(selectFixableItems("s", ["api/a"])).toEqual(["api/a"]);
});

it("repeats a reload that had no effect, after growing pauses", () => {
	const { selectFixableItems, begin, clock, useless } = started();
	const pauses: number[] = [];
	let waitedMs = 0;

	while (pauses.length < 9) {
		if (selectFixableItems("s", ["api"]).length > 0) {
			begin("s", ["api"]);
			pauses.push(waitedMs / 1000);
			waitedMs = 0;
		}
		clock.advance(1_000);
		waitedMs += 1_000;
	}

	expect(pauses).toEqual([0, 10, 20, 40, 80, 160, 320, 600, 600]);
	expect(useless).toEqual([]);
});

it("distinguishes several HAProxies", () => {
	const { selectFixableItems, begin, processChanged } = started();
	begin("one", ["api"]);
	processChanged("one");
	expect(selectFixableItems("one", ["api"])).toEqual([]);
	expect(selectFixableItems("two", ["api"])).toEqual(["api"]);
});
