import { describe, expect, it } from "vitest";
import { FakeClock } from "../env/testing/index.ts";
import { CommandAttempts } from "./attempts.ts";

/** Returns a function that restarts the tool with the record left by its previous run. */
function tool(retries = true) {
	let used = 0;
	const write = async (count: number) => {
		used = count;
	};
	return () => new CommandAttempts({ clock: new FakeClock(), retries, record: { read: () => used, write } });
}

it("counts an attempt during which the tool has died", async () => {
	const start = tool();

	await start().begin();
	expect(start().isExhausted).toBe(false);

	await start().begin();
	expect(start().isExhausted).toBe(true);
});

it("allows one attempt after an unknown outcome, whatever its result is", async () => {
	const attempts = tool()();
	const pauses: (number | undefined)[] = [];

	for (const outcome of ["failed", "failed", "unknown", "failed"] as const) {
		await attempts.begin();
		pauses.push(await attempts.end(outcome));
	}
	expect(pauses).toEqual([1_000, 2_000, 4_000, undefined]);
});

describe.each([true, false])("with retries %s", (retries) => {
	it("runs a failed command at every start of the tool", async () => {
		const start = tool(retries);

		for (let run = 0; run < 3; run++) {
			const attempts = start();
			expect(attempts.isExhausted).toBe(false);

			await attempts.begin();
			expect(await attempts.end("failed")).toBe(retries ? 1_000 : undefined);
		}
	});

	it("runs an interrupted command at one more start", async () => {
		const start = tool(retries);

		for (const isLast of [false, true]) {
			const attempts = start();
			await attempts.begin();
			await attempts.end("unknown");
			expect(start().isExhausted).toBe(isLast);
		}
	});
});
