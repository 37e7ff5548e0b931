import { describe, expect, it } from "vitest";
import { FakeClock, FakeDisk } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { checkHandoverFile, unwatchedChecksFile } from "../../protocol/edge-start.ts";
import type { LocalCheck } from "../local/index.ts";
import { type HandoverDependencies, noHandover, readHandover, startCheckHandover } from "./check-handover.ts";

const hourMs = 3_600_000;

/** Runs an agent with one passing check, which then stops or crashes. Returns the next agent's dependencies. */
async function runAgent(end: "stop" | "crash", checkId = "web"): Promise<HandoverDependencies & { clock: FakeClock }> {
	const disk = new FakeDisk();
	await disk.makeDir("/data");
	const clock = new FakeClock();
	const deps = {
		dataDir: "/data",
		disk,
		clock,
		logger: silentLogger,
		uptimeMs: () => 24 * hourMs,
		edgeStart: undefined,
	};

	const check = { current: { checkId, status: "passing" } } as LocalCheck;
	const stop = startCheckHandover(deps, {
		checks: () => new Map([[checkId, check]]),
		ttlExpiries: () => new Map([["beat", 7]]),
		onChange: () => () => {},
	});

	await clock.advanceAsync(1_000);
	if (end === "stop") await stop();
	return deps;
}

describe("the handover of check statuses", () => {
	const previousRun = { statuses: new Map([["web", "passing"]]), ttlExpiries: new Map([["beat", 7]]) };

	it.each([
		["stop", 59_000, previousRun],
		["stop", 61_000, undefined],
		["crash", hourMs, previousRun],
	] as const)("after a %s and %i ms", async (end, downMs, expected) => {
		const deps = await runAgent(end);
		await deps.clock.advanceAsync(downMs);
		expect(await readHandover(deps)).toEqual({ previousRun: expected, isConfirmed: false });
	});

	it.each(["stop", "crash"] as const)("passes nothing on after a %s and a reboot", async (end) => {
		const deps = await runAgent(end);
		await deps.clock.advanceAsync(20_000);
		expect(await readHandover({ ...deps, uptimeMs: () => 15_000, edgeStart: "resume" })).toEqual(noHandover);
	});

	it("trusts containers only if they were confirmed, and disco-edge has kept serving", async () => {
		const deps = await runAgent("stop");
		expect((await readHandover({ ...deps, edgeStart: "resume" })).isConfirmed).toBe(true);
		expect((await readHandover({ ...deps, edgeStart: "fresh" })).isConfirmed).toBe(false);

		await deps.disk.rename(`/data/${checkHandoverFile}`, `/data/${unwatchedChecksFile}`);
		expect(await readHandover({ ...deps, edgeStart: "resume" })).toEqual({ previousRun, isConfirmed: false });

		const unconfirmed = await runAgent("stop", "_unconfirmed:web");
		expect((await readHandover({ ...unconfirmed, edgeStart: "resume" })).isConfirmed).toBe(false);
	});

	it.each(["{", "null", '{"savedAtMs":"x","statuses":7}'])("ignores a file that contains %s", async (text) => {
		const deps = await runAgent("stop");
		await deps.disk.writeAtomic(`/data/${checkHandoverFile}`, Buffer.from(text));
		expect(await readHandover(deps)).toEqual(noHandover);
	});
});
