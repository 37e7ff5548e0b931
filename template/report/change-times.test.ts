import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { keyDependency, serviceDependency } from "../dependencies/index.ts";
import type { RunnerTemplate } from "../runner/index.ts";
import { ChangeTimes } from "./change-times.ts";

const web = serviceDependency("web");
const key = keyDependency("a");
const pacer = { isSliceOver: () => false, startNextSlice: async () => {} };

function setUp() {
	const clock = new FakeClock();
	const times = new ChangeTimes(clock);
	const written = { changed: true, during: () => {} };

	const template: RunnerTemplate = {
		template: { name: "a", text: "", execute: () => ({ used: [web, key], missing: [], result: { text: "" } }) },
		errorFatal: false,
		write: async () => {
			clock.advance(5);
			written.during();
			return written;
		},
		runCommand: async () => clock.advance(7),
	};

	const measured = times.withTiming(template, "/etc/a");
	const render = async () => {
		clock.advance(2);
		await measured.template.execute(() => undefined, pacer);
		await measured.write("", { keepsPlaced: true });
		await measured.runCommand({ kind: "change" });
	};

	return { clock, times, written, render };
}

it("measures changes of services after the first rendering", async () => {
	const { times, written, render } = setUp();
	times.received(web, 10);
	times.received(key, 11);
	await render();
	expect(times.log.changes).toEqual([]);

	times.received(web, 12);
	times.received(key, 13);
	await render();

	const [change, ...others] = times.log.changes;
	expect(others).toEqual([]);
	expect(change).toMatchObject({ Service: "web", Target: "/etc/a", Since: 10, Index: 12 });
	expect(change?.Steps.map(({ Name, StartUs, EndUs }) => [Name, EndUs - StartUs])).toEqual([
		["render", 7_000],
		["command", 7_000],
	]);

	written.changed = false;
	times.received(web, 14);
	await render();
	written.changed = true;
	times.received(web, 16);
	await render();

	expect(times.log.changes.map(({ Since, Index }) => [Since, Index])).toEqual([
		[10, 12],
		[14, 14],
		[14, 16],
	]);
});

it("measures a change although the next one arrives while its files are written", async () => {
	const { times, written, render } = setUp();
	times.received(web, 10);
	await render();
	times.received(web, 12);
	written.during = () => times.received(web, 14);
	await render();
	written.during = () => {};
	await render();
	expect(times.log.changes.map(({ Since, Index }) => [Since, Index])).toEqual([
		[10, 12],
		[12, 14],
	]);
});

it("measures changes that HAProxy gets without a reload", () => {
	const { clock, times } = setUp();
	const receivedMs = clock.monotonicMs();
	clock.advance(3);
	const change = { dependency: serviceDependency("web|any"), backend: "api", index: 9, receivedMs };
	times.recordApplied({ ...change, since: 0 });
	times.recordApplied({ ...change, since: 8 });
	expect(times.log.changes).toMatchObject([{ Service: "web", Target: "api", Since: 8, Steps: [{ Name: "runtime" }] }]);
});
