import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { trackRecentPeak } from "./recent-peak.ts";

it("shows a peak to every reader for a minute", async () => {
	const clock = new FakeClock();
	let peak = 0;

	const read = trackRecentPeak(() => {
		const taken = peak;
		peak = 0;
		return taken;
	}, clock);

	const reading = async (value: number, afterMs: number) => {
		await clock.advanceAsync(afterMs);
		peak = value;
		return read();
	};
	expect([await reading(900, 0), await reading(10, 1_000), await reading(50, 29_000)]).toEqual([900, 900, 900]);
	expect([await reading(20, 30_000), await reading(0, 29_000), await reading(0, 60_000)]).toEqual([50, 50, 0]);
});
