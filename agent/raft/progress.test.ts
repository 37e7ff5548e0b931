import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { ProgressReporter } from "./progress.ts";

it("is told each two seconds of a long piece of work, and not of short ones", () => {
	const clock = new FakeClock();
	const told: string[] = [];
	const progress = new ProgressReporter(clock, ({ entryCount }) => told.push(`${clock.monotonicMs()}: ${entryCount}`));

	for (let piece = 0; piece < 5; piece++) {
		progress.update({ stage: "applied", entryCount: piece, totalCount: 9 });
		clock.advance(1_500);
		progress.update({ stage: "applied", entryCount: piece, totalCount: 9 });
		progress.done();
	}

	expect(told).toEqual([]);
	for (let count = 0; count < 50; count++) {
		progress.update({ stage: "read", entryCount: count });
		clock.advance(100);
	}
	expect(told).toEqual(["9500: 20", "11500: 40"]);
});
