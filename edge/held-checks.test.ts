import { expect, it } from "vitest";
import { pause } from "../lib/env/index.ts";
import { FakeClock } from "../lib/env/testing/index.ts";
import { HeldChecks } from "./held-checks.ts";

/** Runs checks as Docker does, for as long as the clock is advanced. */
function startDocker({ intervalMs = 5_000, timeoutMs = 150_000 } = {}) {
	const clock = new FakeClock();
	const container = { problem: "", results: [] as string[], silenceMsMax: 0 };
	const checks = new HeldChecks(async () => container.problem, clock);

	async function check(): Promise<void> {
		await pause(intervalMs + 50, clock);
		const killed = new AbortController();
		const timeout = clock.after(timeoutMs, () => killed.abort());

		let heardMs = clock.monotonicMs();
		const keepAlive = () => {
			container.silenceMsMax = Math.max(container.silenceMsMax, clock.monotonicMs() - heardMs);
			heardMs = clock.monotonicMs();
		};
		const problems = await checks.run({ signal: killed.signal, keepAlive });

		timeout.cancel();
		container.results.push(killed.signal.aborted ? "timeout" : problems || "ok");
		void check();
	}
	void check();
	return { clock, container, checks };
}

it("a healthy container gets a check every two minutes, which hears from it every five seconds", async () => {
	const { clock, container } = startDocker();
	await clock.advanceAsync(60_000);
	expect(container.results.splice(0)).toHaveLength(11);

	await clock.advanceAsync(600_000);
	expect(container).toMatchObject({ results: ["ok", "ok", "ok", "ok"], silenceMsMax: 5_000 });
});

it.each([20_000, 100_700, 180_700])(
	"a problem at %i ms, and its end, are noticed at Docker's interval",
	async (atMs) => {
		const { clock, container } = startDocker();
		await clock.advanceAsync(atMs);

		container.problem = "down";
		await clock.advanceAsync(10_100);
		expect(container.results.slice(-2)).toEqual(["down", "down"]);

		container.problem = "";
		await clock.advanceAsync(5_050);
		expect(container.results.at(-1)).toBe("ok");
	},
);

it("a manual check returns immediately while Docker's is held", async () => {
	const { clock, checks } = startDocker();
	await clock.advanceAsync(61_000);

	expect(await checks.run({ signal: new AbortController().signal, keepAlive() {} })).toBe("");
});

it.each([
	[2_000, 0],
	[30_000, 0],
	[5_000, 1],
])("with a short timeout and an interval of %i ms, %i checks fail", async (intervalMs, failures) => {
	const { clock, container } = startDocker({ intervalMs, timeoutMs: 3_000 });
	await clock.advanceAsync(600_000);

	expect(container.results.filter((result) => result !== "ok")).toHaveLength(failures);
});
