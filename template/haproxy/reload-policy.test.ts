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
	const { worthTrying, begin, processChanged, useless, reset } = started();
	expect(worthTrying("s", ["api/a"])).toEqual(["api/a"]);
	begin("s", ["api/a"]);
	processChanged("s");
	expect(worthTrying("s", ["api/a"])).toEqual([]);
	expect(worthTrying("s", ["api/a"])).toEqual([]);
	expect(useless).toEqual(["s api/a"]);
	expect(worthTrying("s", ["api/a", "api/b"])).toEqual(["api/b"]);

	// The server was present in between.
	expect(worthTrying("s", [])).toEqual([]);
	expect(worthTrying("s", ["api/a"])).toEqual(["api/a"]);

	begin("s", ["api/a"]);
	processChanged("s");
	expect(worthTrying("s", ["api/a"])).toEqual([]);

	reset();
	expect(worthTrying("s", ["api/a"])).toEqual(["api/a"]);
});

it("repeats a reload that had no effect, after growing pauses", () => {
	const { worthTrying, begin, clock, useless } = started();
	const pauses: number[] = [];
	let waitedMs = 0;

	while (pauses.length < 9) {
		if (worthTrying("s", ["api"]).length > 0) {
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
	const { worthTrying, begin, processChanged } = started();
	begin("one", ["api"]);
	processChanged("one");
	expect(worthTrying("one", ["api"])).toEqual([]);
	expect(worthTrying("two", ["api"])).toEqual(["api"]);
});
