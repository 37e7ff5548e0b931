import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { ReloadRule } from "./reload-rule.ts";

/** Returns a rule whose HAProxy has loaded the structure `one`, and has received its servers. */
function startRule() {
	const clock = new FakeClock();
	const warnings: string[] = [];
	const requestsAtMs: number[] = [];
	const rule = new ReloadRule({
		file: "haproxy.cfg",
		clock,
		log: { ...silentLogger, warn: (line) => warnings.push(line) },
		onReloadDue: () => requestsAtMs.push(clock.monotonicMs()),
	});

	const write = (structure: string, servers: string) => rule.needsReload({ structure, text: structure + servers });
	/** Fails at each poll, until a reload is requested or the time is over. */
	const failFor = (seconds: number) => {
		const before = requestsAtMs.length;
		for (let second = 0; second < seconds && requestsAtMs.length === before; second++) {
			clock.advance(1_000);
			rule.failed("connection refused");
		}
	};

	expect(write("one", "a")).toBe(true);
	rule.reloaded(false);
	rule.delivered();
	return { rule, clock, warnings, requestsAtMs, write, failFor };
}

it("reloads for a new structure until the command succeeds, even if the old structure returns", () => {
	const { rule, write } = startRule();
	expect([write("one", "b"), write("two", "b"), write("one", "b")]).toEqual([false, true, true]);

	rule.reloaded(false);
	expect(write("one", "c")).toBe(false);
});

it("keeps the old structure after a rollback", () => {
	const { rule, write } = startRule();
	write("two", "a");
	rule.reloaded(true);
	expect([write("one", "b"), write("two", "b")]).toEqual([false, true]);
});

it("ignores a single failure, and failures while a reload is due", () => {
	const { rule, write, failFor, warnings, requestsAtMs } = startRule();
	failFor(1);
	rule.delivered();
	failFor(1);
	write("two", "a");
	failFor(100);
	expect([warnings, requestsAtMs]).toEqual([[], []]);
});

it("reloads once for a lost HAProxy, and then only for changes, until the Runtime API works again", () => {
	const { rule, write, failFor, warnings, requestsAtMs } = startRule();
	failFor(2);
	expect(write("one", "a")).toBe(true);
	rule.reloaded(false);

	failFor(1_000);
	expect([requestsAtMs.length, warnings.length]).toEqual([1, 1]);
	expect([write("one", "a"), write("one", "b")]).toEqual([false, true]);

	rule.reloaded(false);
	rule.delivered();
	expect(write("one", "c")).toBe(false);
});

it("reloads an HAProxy that keeps crashing less and less often, and quickly again after a quiet time", () => {
	const { rule, clock, write, failFor, requestsAtMs } = startRule();
	const crash = () => {
		const crashedAtMs = clock.monotonicMs();
		failFor(1_000);
		write("one", "a");
		rule.reloaded(false);
		rule.delivered();
		return ((requestsAtMs.at(-1) ?? 0) - crashedAtMs) / 1_000;
	};

	expect(Array.from({ length: 9 }, crash)).toEqual([2, 2, 2, 4, 8, 16, 32, 60, 60]);
	clock.advance(600_000);
	expect([crash(), crash()]).toEqual([2, 2]);
});
