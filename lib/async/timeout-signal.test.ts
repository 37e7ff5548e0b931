import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { createTimeoutSignal } from "./timeout-signal.ts";

describe("createTimeoutSignal", () => {
	it("does not count the time in which the process stood still", async () => {
		const { signal } = createTimeoutSignal(new AbortController().signal, 200);
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
		// Let timers run first, and then the network events that have arrived in the meantime.
		await setImmediate();
		await setImmediate();
		expect(signal.aborted).toBe(false);
		await once(signal, "abort");
	});

	it("is aborted with the signal that it was given, and not after its end", async () => {
		const outer = new AbortController();
		const limit = createTimeoutSignal(outer.signal, 60_000);
		const ended = createTimeoutSignal(outer.signal, 1);
		ended.end();
		outer.abort();
		expect([limit.signal.aborted, ended.signal.aborted]).toEqual([true, false]);
		limit.end();
		const late = createTimeoutSignal(outer.signal, 60_000);
		expect(late.signal.aborted).toBe(true);
		late.end();
	});
});
