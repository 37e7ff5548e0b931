import { once } from "node:events";
import { expect, test } from "vitest";
import { FakeClock } from "../lib/env/testing/index.ts";
import { type Program, supervise, whenReady } from "./supervisor.ts";

test("starts a tool when it is ready and again when it fails, and stops the agent last", async () => {
	const clock = new FakeClock();
	const lines: string[] = [];
	const program = (name: string, failures: number): Program => ({
		name,
		async run(end) {
			if (failures-- > 0) throw new Error("broken");
			lines.push(`${name} runs`);
			await once(end, "abort");
			lines.push(`${name} stops`);
			return "stopped";
		},
	});
	let isReady = false;
	const stop = new AbortController();
	const programs = { agent: program("agent", 0), tools: [whenReady(program("tool", 2), async () => isReady, clock)] };
	const failures = new Map<string, string>();
	const ended = supervise(programs, { clock, log: (line) => lines.push(line), stop: stop.signal, failures });

	await clock.advanceAsync(500);
	expect(lines).toEqual(["agent runs"]);
	isReady = true;
	await clock.advanceAsync(5_000);
	expect([lines.at(-1), ...failures]).toEqual(["tool runs", ["tool", "broken"]]);

	await clock.advanceAsync(2_000);
	expect([...failures]).toEqual([]);
	stop.abort();
	await ended;
	expect(lines.slice(1)).toEqual([
		"tool exited (broken); restarting in 1 s",
		"tool exited (broken); restarting in 2 s",
		"tool runs",
		"tool stops",
		"agent stops",
	]);
});
