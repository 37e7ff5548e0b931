import { expect, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger, silentLogger } from "../../lib/log/index.ts";
import { type Processes, ReplacedProcesses } from "./frozen-process.ts";

type Look = ReturnType<Processes["inspect"]>;
const serving = { id: "7@1", hasPendingStop: false };
const pending = { id: "7@1", hasPendingStop: true };

/** Process 7 replies, and then `nextPid`. The last look at process 7 repeats. */
function run(looks: readonly Look[], nextPid = 8) {
	const due: (() => void)[] = [];
	const clock = {
		nowMs: () => 0,
		monotonicMs: () => 0,
		after(_: number, callback: () => void) {
			due.push(callback);
			return { cancel() {} };
		},
	};

	const lines: string[] = [];
	const killed: number[] = [];
	let count = 0;
	const log = createLogger({ level: "info", format: "text", clock, write: (line) => void lines.push(line) });
	const replaced = new ReplacedProcesses(clock, log, {
		inspect: (pid) => (pid === 7 ? looks[Math.min(count++, looks.length - 1)] : undefined),
		listens: () => false,
		kill: (pid) => void killed.push(pid),
	});

	replaced.onProcess(7);
	replaced.onProcess(nextPid);
	while (due.length > 0) due.shift()?.();
	return { killed, log: lines.join("") };
}

test("a replaced process whose stop signal stays pending is killed, and the log says so", () => {
	expect(run([serving, serving, pending])).toEqual({ killed: [7], log: expect.stringContaining("SIGKILL") });
});

test.each<[string, Look[], number?]>([
	["finishes its requests", [serving]],
	["receives its signal late", [serving, pending, pending, pending, serving]],
	["is in another PID namespace, while an HAProxy here gets its ID", [undefined, pending]],
	["has ended, while another HAProxy gets its ID", [serving, { id: "7@2", hasPendingStop: true }]],
	["has only been reconnected", [serving, pending], 7],
])("nothing is killed if the process %s", (_, looks, nextPid) => {
	expect(run(looks, nextPid)).toEqual({ killed: [], log: "" });
});

test.each([true, false])("a replaced process is a rival for as long as it listens (%s)", (listens) => {
	const clock = new FakeClock();
	let look: Look = serving;
	const replaced = new ReplacedProcesses(clock, silentLogger, {
		inspect: () => look,
		listens: () => listens,
		kill() {},
	});
	replaced.onProcess(7);
	replaced.onProcess(8);
	expect(replaced.rival).toBeUndefined();

	clock.advance(60_000);
	expect(replaced.rival).toBe(listens ? 7 : undefined);

	look = undefined;
	clock.advance(1_000);
	expect([replaced.rival, clock.pendingCount]).toEqual([undefined, 0]);
});
