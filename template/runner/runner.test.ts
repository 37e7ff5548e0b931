import { describe, expect, it } from "vitest";
import type { Observation, Purpose } from "../../lib/apply/steps.ts";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { DiscoError, type ErrorCode } from "../../lib/errors.ts";
import type { Dependency } from "../dependencies/index.ts";
import { createRunner } from "./runner.ts";
import type { Lookup } from "./template.ts";
import type { RunnerEnd, RunnerSettings, RunnerTemplate } from "./types.ts";

const instances = "health.service(api|passing)";

function dependency(id: string): Dependency {
	const kind = id === instances ? "health.service" : "kv.block";
	return { kind, id, use: undefined, fetch: () => Promise.reject(new Error("the tests bring the data")) };
}

const restoreWith = (action: () => unknown) => async () => {
	action();
	return {};
};

/** Creates a runner whose templates are functions of keys; the test decides when data arrives. */
function world(options: Partial<RunnerSettings> = {}) {
	const clock = new FakeClock();
	const watched = new Set<string>();
	const log: string[] = [];
	const files = new Map<string, string>();

	const template = (
		name: string,
		read: (key: (id: string) => string) => string,
		more: Partial<RunnerTemplate> = {},
	) => {
		const spec: RunnerTemplate = {
			errorFatal: false,
			template: {
				name,
				text: "",
				execute: (lookup: Lookup) => {
					const used: Dependency[] = [];
					const missing: Dependency[] = [];

					const key = (id: string) => {
						const asked = dependency(id);
						used.push(asked);
						const found = lookup(asked);
						if (found === undefined) missing.push(asked);
						return String(found?.value ?? "");
					};

					try {
						return { result: { text: read(key) }, used, missing };
					} catch (error) {
						return { result: { failed: error as Error }, used, missing };
					}
				},
			},
			write: async (text) => {
				const changed = files.get(name) !== text;
				files.set(name, text);
				if (changed) log.push(`write ${name}`);
				return { changed };
			},
			runCommand: async () => {
				log.push(`run ${name}`);
			},
			...more,
		};
		return spec;
	};

	const start = (templates: readonly RunnerTemplate[]) => {
		const runner = createRunner({
			clock,
			templates,
			watches: {
				ensure: ({ id }) => void watched.add(id),
				release(used) {
					const dropped = [...watched].filter((id) => !used.has(id));
					for (const id of dropped) watched.delete(id);
					return dropped;
				},
				isBusy: () => false,
				size: () => watched.size,
				has: (id) => watched.has(id),
				close: async () => {},
			},
			once: false,
			parseOnly: false,
			commandFatal: false,
			retriesCommands: true,
			compat: false,
			onError: (error) => log.push(`error ${error.message}`),
			onRendered: async (changed) => void log.push(changed ? "rendered" : "unchanged"),
			onWaiting: ({ name }, missing) =>
				log.push(`${name} waits for ${missing.map(({ dependency: { id } }) => id).join(" ")}`),
			onStale: ({ name }, stale) => log.push(`${name} is ${stale ? "stale" : "fresh"}`),
			onDebug: () => {},
			reloads: false,
			...options,
		});
		let end: RunnerEnd | undefined;

		void runner.run().then((how) => {
			end = how;
		});

		const give = async (...data: readonly (readonly [string, unknown])[]) => {
			for (const [id, value] of data) runner.received(id, value);
			await clock.advanceAsync(1);
			await settle();
		};

		return { runner, give, end: () => end };
	};

	return { clock, watched, log, files, template, start };
}

describe("passes", () => {
	it("writes nothing while data is missing, and watches what the template uses", async () => {
		const { template, start, watched, log, files } = world();
		const { give } = start([template("t", (key) => key("a") + key("b"))]);
		await settle();
		expect([...watched]).toEqual(["a", "b"]);
		await give(["a", "1"]);
		expect(log).toEqual([]);
		await give(["b", "2"]);
		expect(files.get("t")).toBe("12");
		expect(log).toEqual(["write t", "rendered"]);
	});

	it("does not execute a template again for the same data, unlike consul-template", async () => {
		for (const compat of [false, true]) {
			let executions = 0;
			const { template, start } = world({ compat });
			const { give } = start([
				template("t", (key) => {
					executions++;
					return key("a");
				}),
			]);
			await give(["a", "1"]);
			const before = executions;
			await give(["a", "1"]);
			expect(executions - before).toBe(compat ? 1 : 0);
			await give(["a", "2"]);
			expect(executions - before).toBe(compat ? 2 : 1);
		}
	});

	it("keeps data that a watch delivers while a snapshot is read, because it is newer", async () => {
		const readings: ((moment: ReadonlyMap<string, unknown>) => void)[] = [];
		const { template, start, files } = world();
		const { give } = start([
			template("t", (key) => key("a") + key("b"), {
				snapshot: () => new Promise((resolve) => readings.push(resolve)),
			}),
		]);

		const read = async (a: string, b: string) => {
			readings.shift()?.(
				new Map([
					["a", a],
					["b", b],
				]),
			);
			await settle();
		};

		await give(["a", "1"], ["b", "1"]);
		await give(["a", "2"], ["b", "2"]);
		await read("1", "1");
		await read("2", "2");
		expect(files.get("t")).toBe("22");
	});

	it("needs several passes for nested dependencies, and releases unused ones", async () => {
		const { template, start, watched, files } = world();
		const { give } = start([template("t", (key) => key(`value/${key("name")}`))]);
		await give(["name", "x"]);
		expect([...watched].sort()).toEqual(["name", "value/x"]);
		await give(["value/x", "X"]);
		expect(files.get("t")).toBe("X");
		await give(["name", "y"]);
		await give(["value/y", "Y"]);
		expect(files.get("t")).toBe("Y");
		expect([...watched].sort()).toEqual(["name", "value/y"]);
	});

	it("follows each dependency once, also if several templates use it", async () => {
		const { template, start, watched, files } = world();
		const many = Array.from({ length: 100 }, (_, each) =>
			template(`t${each}`, (key) => key("shared") + key("other") + each),
		);
		const { give } = start(many);
		await settle();
		expect([...watched]).toEqual(["shared", "other"]);
		await give(["shared", "s"], ["other", "o"]);
		expect(files.size).toBe(100);
		expect(files.get("t99")).toBe("so99");
	});

	it("a template sees the data of one moment, although it is executed in slices", async () => {
		const { template, start, files } = world();
		let goOn: (() => void) | undefined;
		const slow = template("t", () => "");

		const execute = async (lookup: Lookup) => {
			const used = [dependency("a"), dependency("b")];
			const missing = used.filter((one) => lookup(one) === undefined);
			const first = lookup(dependency("a"))?.value;
			if (missing.length === 0) {
				await new Promise<void>((resolve) => {
					goOn = resolve;
				});
			}
			return { used, missing, result: { text: `${String(first)}${String(lookup(dependency("b"))?.value)}` } };
		};

		const { give } = start([{ ...slow, template: { ...slow.template, execute } }]);
		await give(["a", "1"], ["b", "1"]);
		await give(["a", "2"], ["b", "2"]);
		goOn?.();
		await give();
		expect(files.get("t")).toBe("11");

		goOn?.();
		await give();
		expect(files.get("t")).toBe("22");
	});

	it("never writes data of different moments: changes during an execution wait for the next pass", async () => {
		// One transaction has changed both keys. `a` has arrived; `b` arrives while the template is being executed with the
		// old `b`.
		const now = new Map<string, unknown>();
		const writes: string[] = [];
		let goOn: (() => void) | undefined;
		const { template, start } = world();
		const pair = template("t", () => "", {
			snapshot: async () => new Map(now),
			write: async (text) => ({ changed: writes.push(text) > 0 }),
		});

		const execute = async (lookup: Lookup) => {
			const used = [dependency("a"), dependency("b")];
			const missing = used.filter((one) => lookup(one) === undefined);
			const text = used.map((one) => String(lookup(one)?.value)).join("");
			if (missing.length === 0) {
				await new Promise<void>((resolve) => {
					goOn = resolve;
				});
			}
			return { used, missing, result: { text } };
		};

		const { give } = start([{ ...pair, template: { ...pair.template, execute } }]);
		const change = (value: string) => now.set("a", value).set("b", value);
		change("1");
		await give(["a", "1"], ["b", "1"]);
		goOn?.();
		await settle();
		change("2");
		await give(["a", "2"]);
		await give(["b", "2"]);
		goOn?.();
		await give();
		goOn?.();
		await settle();

		expect(writes).toEqual(["11", "22"]);
	});

	it("executes only templates whose data has changed", async () => {
		const { template, start } = world();
		const executed: string[] = [];
		const noted = (name: string, id: string) =>
			template(name, (key) => {
				executed.push(name);
				return key(id);
			});
		const { give } = start([noted("s", "a"), noted("t", "b")]);
		await give(["a", "1"], ["b", "1"]);
		executed.length = 0;
		await give(["b", "2"]);
		expect(executed).toEqual(["t"]);
	});

	it("reports missing data after five seconds", async () => {
		const { template, start, clock, log } = world();
		start([template("t", (key) => key("a"))]);
		await settle();
		await clock.advanceAsync(5_000);
		expect(log).toEqual(["t waits for a"]);
	});
});

describe("commands", () => {
	it("run after all templates of the pass, and equal ones run once", async () => {
		const { template, start, log } = world();
		start([
			template("s", () => "1", { commandKey: "reload" }),
			template("t", () => "2", { commandKey: "reload" }),
			template("u", () => "3", { commandKey: "other" }),
		]);
		await settle();
		expect(log).toEqual(["write s", "write t", "write u", "run s", "run u", "rendered"]);
	});

	it("do not run if the file has not changed", async () => {
		const { template, start, log, files } = world();
		files.set("t", "same");
		start([template("t", () => "same", { commandKey: "x" })]);
		await settle();
		expect(log).toEqual(["unchanged"]);
	});

	it("that fail are counted as failures if the new file stays, and otherwise as rolled back", async () => {
		const { template, start } = world();
		const runCommand = async () => {
			throw new DiscoError("COMMAND_FAILED", "boom");
		};
		const { runner } = start([
			template("s", () => "1", { commandKey: "a", runCommand }),
			template("t", () => "2", { commandKey: "b", runCommand, restore: async () => ({}) }),
		]);
		await settle();
		expect(runner.report().map(({ counts: { failed, rolledBack } }) => [failed, rolledBack])).toEqual([
			[1, 0],
			[0, 1],
		]);
	});

	it("that fail are reported and do not stop the others, unless they are fatal", async () => {
		const failing = async () => {
			throw new DiscoError("COMMAND_FAILED", "boom");
		};
		for (const commandFatal of [false, true]) {
			const { template, start, log } = world({ commandFatal });
			const { end } = start([
				template("s", () => "1", { commandKey: "a", runCommand: failing }),
				template("t", () => "2", { commandKey: "b" }),
			]);
			await settle();
			expect(log).toContain("run t");
			expect(end()?.kind).toBe(commandFatal ? "failed" : undefined);
		}
	});
});

describe("failures", () => {
	it("of one template do not affect others, and new data can correct them", async () => {
		const { template, start, log, files } = world();
		const { give, end } = start([
			template("bad", (key) => {
				if (key("a") !== "good") throw new Error("bad data");
				return "fine";
			}),
			template("t", () => "2"),
		]);

		await give(["a", "wrong"]);
		expect(files.get("t")).toBe("2");
		expect(log).toContain("error bad data");

		await give(["a", "good"]);
		expect(files.get("bad")).toBe("fine");
		expect(end()).toBeUndefined();
	});

	it("are ignored while data is missing, except with -compat", async () => {
		for (const compat of [false, true]) {
			const { template, start, files } = world({ compat });
			const { give, end } = start([
				template(
					"t",
					(key) => {
						if (key("a") === "") throw new Error("index out of range");
						return "ok";
					},
					{ errorFatal: compat },
				),
			]);
			await settle();
			expect(end()?.kind).toBe(compat ? "failed" : undefined);
			if (compat) continue;
			await give(["a", "1"]);
			expect(files.get("t")).toBe("ok");
		}
	});

	it("that are not fatal never end the runner with -compat", async () => {
		const { template, start, log } = world({ compat: true });
		const { end } = start([
			template("t", () => {
				throw new Error("broken");
			}),
		]);
		await settle();
		expect([log, end()]).toEqual([["error broken"], undefined]);
	});

	it("of all templates end the runner, because no data can correct them", async () => {
		const { template, start } = world();
		const fail = () => {
			throw new Error("broken");
		};
		const { end } = start([template("s", fail), template("t", fail)]);
		await settle();
		expect(end()).toMatchObject({ kind: "failed", reported: true, error: { message: "broken" } });
	});
});

describe("-once", () => {
	it("ends when all templates are rendered, and writes each one once", async () => {
		const { template, start, log } = world({ once: true });
		const { give, end } = start([template("s", () => "1"), template("t", (key) => key("a"))]);
		await settle();
		expect(end()).toBeUndefined();
		await give(["a", "1"]);
		expect(end()).toEqual({ kind: "done" });
		expect(log).toEqual(["write s", "write t", "rendered"]);
	});

	it("renders all that it can and then fails", async () => {
		const { template, start, files } = world({ once: true });
		const { end } = start([
			template("bad", () => {
				throw new Error("broken");
			}),
			template("t", () => "2"),
		]);
		await settle();
		expect(files.get("t")).toBe("2");
		expect(end()).toMatchObject({ kind: "failed" });
	});
});

describe("data that is too old", () => {
	const aging = (onStale: "keep" | "empty" | "fail") => ({ aging: { maxAgeMs: 1_000, onStale } });

	it("is reported after max_age, and when it is confirmed again; other data does not count", async () => {
		const { template, start, clock, log, files } = world();
		const { give, runner } = start([template("t", (key) => key("a"), aging("keep")), template("u", (key) => key("b"))]);
		await give(["a", "1"], ["b", "1"]);
		log.length = 0;
		runner.readFinished("b", false);
		await clock.advanceAsync(5_000);
		runner.readFinished("a", false);
		await clock.advanceAsync(900);
		runner.readFinished("a", false);

		expect(log).toEqual([]);
		await clock.advanceAsync(200);
		expect(log).toEqual(["t is stale"]);
		expect(runner.report().map(({ state }) => state)).toEqual(["stale", "rendered"]);
		expect(files.get("t")).toBe("1");

		runner.readFinished("a", true);
		expect(log).toEqual(["t is stale", "t is fresh"]);
		expect(runner.report()[0]?.state).toBe("rendered");
	});

	it("does not count if it is confirmed in time", async () => {
		const { template, start, clock, log } = world();
		const { give, runner, end } = start([template("t", (key) => key("a"), aging("fail"))]);
		await give(["a", "1"]);
		runner.readFinished("a", false);
		await clock.advanceAsync(900);
		runner.readFinished("a", true);
		runner.readFinished("a", false);
		await clock.advanceAsync(900);
		expect(log).not.toContain("t is stale");
		await clock.advanceAsync(200);
		await settle();
		expect(end()).toMatchObject({ kind: "failed", error: { code: "TEMPLATE_STALE" } });
	});

	it("empties the file with on_stale = empty, until it is confirmed", async () => {
		const { template, start, clock, files, log } = world();
		const { give, runner } = start([template("t", (key) => key("a"), { ...aging("empty"), commandKey: "c" })]);
		await give(["a", "1"]);
		runner.readFinished("a", false);
		await clock.advanceAsync(1_001);
		await settle();
		expect(files.get("t")).toBe("");
		runner.readFinished("a", true);
		await clock.advanceAsync(1);
		await settle();
		expect(files.get("t")).toBe("1");
		expect(log.filter((line) => line === "run t")).toHaveLength(3);
	});

	it("counts if it became too old during the first write", async () => {
		const { template, start, clock, log } = world();
		const write = async () => {
			await new Promise<void>((resolve) => clock.after(2_000, resolve));
			return { changed: true };
		};
		const { give, runner, end } = start([template("t", (key) => key("a"), { ...aging("fail"), write })]);
		await give(["a", "1"]);
		runner.readFinished("a", false);
		await clock.advanceAsync(2_500);
		await settle();
		expect(log).toContain("t is stale");
		expect(end()).toMatchObject({ kind: "failed", error: { code: "TEMPLATE_STALE" } });
	});

	it("does not count if it has never arrived", async () => {
		const { template, start, clock, log } = world();
		const { runner, end } = start([template("t", (key) => key("a"), aging("fail"))]);
		await settle();
		runner.readFinished("a", false);
		await clock.advanceAsync(2_000);
		expect([end(), log]).toEqual([undefined, []]);
	});
});

describe("quiescence", () => {
	it("renders the first time immediately, and collects later changes", async () => {
		const { template, start, clock, files } = world();
		const { give } = start([template("t", (key) => key("a"), { wait: { minMs: 1_000, maxMs: 4_000 } })]);
		await give(["a", "1"]);
		expect(files.get("t")).toBe("1");
		await give(["a", "2"]);
		await clock.advanceAsync(500);
		await give(["a", "3"]);
		await clock.advanceAsync(900);
		expect(files.get("t")).toBe("1");
		await clock.advanceAsync(200);
		expect(files.get("t")).toBe("3");
	});
});

describe("retries of commands", () => {
	const failure = new DiscoError("COMMAND_FAILED", "busy");

	it.each(["template", "exec"])(
		"retries the %s command with backoff, and is failed until it succeeds",
		async (kind) => {
			const seconds: number[] = [];
			const attempt = () => (seconds.push(Math.round(clock.monotonicMs() / 1000)) < 4 ? failure : undefined);
			const runCommand = async () => {
				if (attempt()) throw failure;
			};
			const { clock, template, start } = world(
				kind === "exec" ? { onRendered: async (changed) => (changed ? attempt() : undefined) } : {},
			);
			const { runner, give } = start([
				template("t", (key) => key("a").trim(), kind === "exec" ? {} : { commandKey: "c", runCommand }),
			]);
			await settle();

			await give(["a", "1"]);
			await give(["a", "1 "]);
			expect(runner.report()).toMatchObject([{ state: "failed" }]);

			await clock.advanceAsync(600_000);
			expect(seconds.map((second) => second - (seconds[0] ?? 0))).toEqual([0, 1, 3, 7]);
			expect(runner.report()).toMatchObject([{ state: "rendered" }]);
		},
	);

	/**
	 * Runs a command that always fails with this error. Returns the times of its attempts in seconds, and the status
	 * after an hour.
	 */
	async function attemptsWith(kind: string, code: ErrorCode, options: Partial<RunnerSettings> = {}) {
		const seconds: number[] = [];
		const attempt = () => {
			seconds.push(Math.round(clock.monotonicMs() / 1000));
			return new DiscoError(code, "no success");
		};
		const onRendered = async (changed: boolean) => (changed ? attempt() : undefined);
		const { clock, template, start } = world({ ...options, ...(kind === "exec" && { onRendered }) });
		const command = kind === "exec" ? {} : { commandKey: "c", runCommand: () => Promise.reject(attempt()) };
		const { runner, give } = start([template("t", (key) => key("a").trim(), command)]);
		await settle();

		await give(["a", "1"]);
		await clock.advanceAsync(3_600_000);
		await give(["a", "1 "]);
		const first = seconds.map((second) => second - (seconds[0] ?? 0));
		const state = runner.report()[0]?.state;

		await give(["a", "2"]);
		return { first, state, runsAfterChange: seconds.length - first.length };
	}

	describe.each(["template", "exec"])("of the kind %s", (kind) => {
		it("end after ten minutes, and the failure stays until the next change", async () => {
			const { first, ...rest } = await attemptsWith(kind, "COMMAND_FAILED");
			expect(first).toEqual([0, 1, 3, 7, 15, 31, 63, 123, 183, 243, 303, 363, 423, 483, 543, 603]);
			expect(rest).toEqual({ state: "failed", runsAfterChange: 1 });
		});

		it.each(["COMMAND_TIMEOUT", "COMMAND_INTERRUPTED"])("are only one after %s", async (code) => {
			expect(await attemptsWith(kind, code as ErrorCode)).toEqual({
				first: [0, 1],
				state: "failed",
				runsAfterChange: 1,
			});
		});

		it("can be turned off", async () => {
			expect(await attemptsWith(kind, "COMMAND_FAILED", { retriesCommands: false })).toMatchObject({ first: [0] });
		});
	});

	const failsUnlessRolledBack = async ({ kind }: Purpose) => {
		if (kind !== "rollback") throw failure;
	};

	it("after a timeout, only the command with the restored file follows", async () => {
		const { clock, log, template, start } = world();
		const timeout = new DiscoError("COMMAND_TIMEOUT", "slow");
		const restore = restoreWith(() => log.push("rollback"));
		start([template("t", () => "new", { commandKey: "c", runCommand: () => Promise.reject(timeout), restore })]);

		await clock.advanceAsync(600_000);
		expect(log.filter((line) => line === "error slow" || line === "rollback")).toEqual([
			"error slow",
			"rollback",
			"error slow",
		]);
	});

	it("a hanging command holds back only the files that it reads", async () => {
		const { clock, files, log, template, start } = world();
		const hanging: (() => void)[] = [];
		const runCommand = () => new Promise<void>((resolve) => hanging.push(resolve));
		const { give } = start([
			template("slow", (key) => key("a"), { commandKey: "hangs", runCommand }),
			template("quick", (key) => key("a"), { commandKey: "ends" }),
		]);
		await settle();

		await give(["a", "1"]);
		await clock.advanceAsync(3_000);
		await give(["a", "2"]);
		expect([...files.values(), hanging.length]).toEqual(["1", "2", 1]);
		expect(log.filter((line) => line === "run quick")).toHaveLength(2);

		hanging[0]?.();
		await clock.advanceAsync(1);
		expect([files.get("slow"), hanging.length]).toEqual(["2", 2]);
	});

	it.each(["runCommand", "verify"])("a template waits for its first %s, and for a slow one", async (step) => {
		const { clock, template, start } = world();
		const hanging: (() => void)[] = [];
		const hang = () => new Promise<void>((resolve) => hanging.push(resolve));
		const { runner, give } = start([template("t", (key) => key("a"), { commandKey: "c", [step]: hang })]);
		const stateAfter = async (action: () => unknown) => {
			await action();
			await settle();
			return runner.report()[0]?.state;
		};
		await settle();

		expect(await stateAfter(() => give(["a", "1"]))).toBe("waiting");
		expect(await stateAfter(() => hanging[0]?.())).toBe("rendered");
		expect(await stateAfter(() => give(["a", "2"]))).toBe("rendered");
		expect(await stateAfter(() => clock.advanceAsync(3_000))).toBe("waiting");
		expect(await stateAfter(() => hanging[1]?.())).toBe("rendered");
	});

	it("error_fatal ends the runner at the first failure of the template's own command", async () => {
		const { template, start } = world();
		const runCommand = () => Promise.reject(failure);
		const { give, end } = start([
			template("s", () => "1", { commandKey: "a", runCommand }),
			template("t", (key) => key("a"), { commandKey: "b", runCommand, errorFatal: true }),
		]);
		await settle();
		expect(end()).toBeUndefined();

		await give(["a", "1"]);
		expect(end()).toMatchObject({ kind: "failed" });
	});

	it("does not write a rolled-back text again when unrelated data changes", async () => {
		const { clock, files, template, start } = world();
		const restore = restoreWith(() => files.set("t", "old"));
		const actions = { commandKey: "c", runCommand: failsUnlessRolledBack, restore };
		const { runner, give } = start([template("t", (key) => key("a") && "new", actions)]);
		await settle();
		await give(["a", 1]);
		await clock.advanceAsync(600_000);

		await give(["a", 2]);
		await clock.advanceAsync(600_000);
		expect([files.get("t"), runner.report()[0]?.counts.rolledBack]).toEqual(["old", 3]);
	});

	it("keeps trying a first file, because no previous one shows that it is to blame", async () => {
		const { clock, files, template, start } = world();
		const runCommand = async () => {
			if (clock.monotonicMs() < 60_000) throw failure;
		};
		const actions = { restore: restoreWith(() => files.delete("t")), lacksFiles: () => !files.has("t") };
		const { runner } = start([template("t", () => "new", { commandKey: "c", runCommand, ...actions })]);

		await clock.advanceAsync(600_000);
		expect([files.get("t"), runner.report()[0]?.state]).toEqual(["new", "rendered"]);
	});

	it("tries a file three times if the command works only with the previous one", async () => {
		const { clock, files, template, start } = world();
		const restore = restoreWith(() => files.set("t", "old"));
		const { runner } = start([
			template("t", () => "new", { commandKey: "c", runCommand: failsUnlessRolledBack, restore }),
		]);
		await settle();

		await clock.advanceAsync(600_000);
		expect(runner.report()).toMatchObject([{ state: "failed", counts: { rolledBack: 3 } }]);
	});
});

describe("rollbacks", () => {
	type Step = "command" | "verify";

	/** Starts templates with one command, whose files contain the data of `id`. `fails` decides about each step. */
	async function prepare(
		fails: (step: Step, texts: string) => boolean,
		{ hasOnlyServers = false, names = ["t"], id = instances } = {},
	) {
		const { template, start, clock, files, log } = world();
		const texts = () => [...files.values()].join();
		const loaded: string[] = [];
		const step = (name: Step) => async () => {
			if (name === "command") loaded.push(texts());
			if (texts().includes("new") || loaded.length > 1) {
				if (fails(name, texts())) throw new DiscoError("COMMAND_FAILED", name);
			}
		};

		const templates = names.map((name) => {
			let previous = "";
			return template(name, (key) => key(id).trim(), {
				commandKey: "reload",
				runCommand: step("command"),
				verify: step("verify"),
				async write(text) {
					previous = files.get(name) ?? "";
					files.set(name, text);
					return { changed: text !== previous, hasOnlyServers };
				},
				restore: restoreWith(() => files.set(name, previous)),
			});
		});
		const { runner, give } = start(templates);
		await settle();
		await give([id, "old"]);
		log.length = 0;
		await give([id, "new"]);

		return {
			give,
			loads: () => loaded.slice(1),
			/** Lets the time pass, and returns the files, the state, and how often `-exec` was notified. */
			async elapse(seconds: number) {
				await clock.advanceAsync(seconds * 1_000);
				return [texts(), runner.report()[0]?.state, log.filter((line) => line === "rendered").length];
			},
		};
	}

	it("put the new file back if the command fails with the old one too, until the command works", async () => {
		let isBroken = true;
		const { elapse } = await prepare((step) => step === "command" && isBroken);
		expect(await elapse(100)).toEqual(["new", "failed", 0]);

		isBroken = false;
		expect(await elapse(100)).toEqual(["new", "rendered", 1]);
	});

	it("keep the old file after a change of a key, which may have stopped the program", async () => {
		const { elapse } = await prepare((step) => step === "command", { id: "kv.block(port)" });
		expect(await elapse(3_600)).toEqual(["old", "failed", 0]);
	});

	it("leave the new file when the attempts end", async () => {
		const { elapse, loads } = await prepare((step) => step === "command");
		expect(await elapse(3_600)).toEqual(["new", "failed", 0]);
		expect(loads()).toHaveLength(2 * 16);
	});

	it("still undo a bad file that came while the command was broken, also after unrelated data", async () => {
		let isBroken = true;
		const { elapse, give } = await prepare((step, texts) => step === "command" && (isBroken || texts === "new"));
		await give([instances, "new "]);

		isBroken = false;
		expect(await elapse(3_600)).toEqual(["old", "failed", 0]);
	});

	it("undo two bad files with one command, although it fails while only one is restored", async () => {
		const { elapse } = await prepare((_, texts) => texts.includes("new"), { names: ["s", "t"] });
		expect(await elapse(3_600)).toEqual(["old,old", "failed", 0]);
	});

	it("of one file do not hold back another one with the same command, which keeps changing", async () => {
		const { template, start, clock, files } = world();
		let loaded = "";
		const runCommand = async () => {
			if (files.get("s") === "bad") throw new DiscoError("COMMAND_FAILED", "bad");
			loaded = [...files.values()].join();
		};
		const more = (name: string) => ({
			commandKey: "c",
			runCommand,
			restore: restoreWith(() => files.set(name, "good")),
		});
		const { give, runner } = start(["s", "t"].map((name) => template(name, (key) => key(name), more(name))));
		await settle();
		await give(["s", "good"], ["t", "good"]);
		await give(["s", "bad"]);

		for (const text of ["1", "2", "3"]) {
			await give(["t", text]);
			expect(loaded).toBe(`good,${text}`);
		}
		await clock.advanceAsync(600_000);
		expect([loaded, runner.report().map(({ state }) => state)]).toEqual(["good,3", ["failed", "rendered"]]);
	});

	it("are final if verify rejects more than servers, even if the program has not recovered yet", async () => {
		const { elapse, loads } = await prepare((step) => step === "verify");
		expect([await elapse(3_600), loads()]).toEqual([
			["old", "failed", 0],
			["new", "old"],
		]);
	});

	it.each([
		["once", (count: number) => count === 1, ["new", "old", "new"], "rendered"],
		["with the old ones too", () => true, ["new", "old", "new"], "rendered"],
		[
			"only with them",
			(_: number, texts: string) => texts === "new",
			["new", "old", "new", "old", "new", "old"],
			"failed",
		],
	])("of servers, if verify fails %s", async (_, fails, expected, state) => {
		let count = 0;
		const options = { hasOnlyServers: true };
		const { elapse, loads } = await prepare((step, texts) => step === "verify" && fails(++count, texts), options);
		expect([await elapse(3_600), loads()]).toEqual([[expected.at(-1), state, 0], expected]);
	});

	it("do not undo servers because of the command", async () => {
		const { elapse, loads } = await prepare((step) => step === "command", { hasOnlyServers: true });
		expect(await elapse(3_600)).toEqual(["new", "failed", 0]);
		expect(loads()).not.toContain("old");
	});
});

describe("repairs", () => {
	/** Starts a template whose first change has succeeded. After that, the steps in `failures` fail. */
	async function prepare(options: Partial<RunnerSettings> = {}, more: Partial<RunnerTemplate> = {}, by = "command") {
		const steps: string[] = [];
		const failures = new Map<string, ErrorCode>();
		/** A successful run of the command turns what is seen into `afterRun`. */
		const program = { seen: "unknown" as Observation, afterRun: "current" as Observation };
		const attempt = (name: string) => {
			steps.push(name);
			const code = failures.get(name);
			if (code === undefined && name === by) program.seen = program.afterRun;
			return code && new DiscoError(code, name);
		};
		const step = (name: string) => async () => {
			const error = attempt(name);
			if (error) throw error;
		};

		const { template, start, clock } = world({
			onRendered: async (changed) => (changed ? attempt("exec") : undefined),
			onEarlyRepair: async () => attempt("exec"),
			isMaintaining: async () => true,
			...options,
		});
		const started = start([
			template("t", () => "text", {
				commandKey: "reload",
				runCommand: step("command"),
				verify: step("verify"),
				restore: restoreWith(() => steps.push("rollback")),
				observe: (asker) => (asker === by ? program.seen : "unknown"),
				...more,
			}),
		]);
		await started.give();
		steps.length = 0;

		/** Reports an observation, and returns the steps that have run in the following seconds. */
		async function find(seen: Observation, seconds = 5) {
			program.seen = seen;
			started.runner.wake();
			await clock.advanceAsync(seconds * 1_000);
			return steps.splice(0);
		}
		return { ...started, failures, program, find, state: () => started.runner.report()[0]?.state };
	}

	const failingVerify = { verify: () => Promise.reject(new Error("no response")), restore: undefined as never };

	it("are verified, and roll nothing back", async () => {
		const { find, failures, state } = await prepare();
		expect(await find("down")).toEqual(["command", "verify"]);

		failures.set("verify", "COMMAND_FAILED");
		expect(await find("down")).toEqual(["command", "verify"]);
		expect(state()).toBe("rendered");
		expect(await find("differs")).toEqual(["command", "verify"]);
	});

	it("only log a failure of verify if there is nothing to roll back, also with errorFatal", async () => {
		const errors: string[] = [];
		const { find, failures, end } = await prepare(
			{ onError: ({ message }) => errors.push(message) },
			{ errorFatal: true },
		);
		failures.set("verify", "COMMAND_FAILED");
		await find("down");
		expect([errors, end()]).toEqual([["verify"], undefined]);
	});

	it.each([
		["succeeds", "down"],
		["becomes unnecessary", "current"],
	] as const)("keep a change in the status that fails verify, if a failed restart %s", async (_, seen) => {
		const { find, failures, state } = await prepare({}, failingVerify);
		failures.set("command", "COMMAND_FAILED");
		await find("down");

		failures.clear();
		await find(seen, 70);
		expect(state()).toBe("failed");
	});

	it("verify a change whose command has used up its attempts", async () => {
		let runs = 0;
		const runCommand = async () => {
			if (++runs <= 2) throw new DiscoError("COMMAND_TIMEOUT", "too slow");
		};
		const { find, state } = await prepare({}, { ...failingVerify, runCommand });
		await find("current", 70);
		await find("down", 0.5);
		expect([runs, state()]).toEqual([3, "failed"]);
	});

	it("do not hide that the last change still fails verify", async () => {
		const { find, state } = await prepare({}, failingVerify);
		expect(await find("down")).toEqual(["command"]);
		expect(state()).toBe("failed");
	});

	it.each([
		["down", true],
		["differs", false],
	] as const)("of a program that is %s are retried after ten minutes: %s", async (seen, isRetried) => {
		const { find, failures, state } = await prepare();
		failures.set("command", "COMMAND_FAILED");
		expect((await find(seen, 700)).length).toBeGreaterThan(10);
		expect((await find(seen, 70)).length > 0).toBe(isRetried);

		expect(await find("current", 70)).toEqual([]);
		expect(state()).toBe("rendered");
	});

	describe.each(["command", "exec"])("by %s", (name) => {
		it.each([
			["COMMAND_TIMEOUT", true, "differs", 2],
			["COMMAND_TIMEOUT", true, "down", 7],
			["COMMAND_FAILED", false, "down", 1],
			[undefined, false, "down", 1],
		] as const)(
			"after %s with retries %s and a program that is %s, run %i times",
			async (code, retries, seen, runs) => {
				const { find, failures, program } = await prepare({ retriesCommands: retries }, {}, name);
				program.afterRun = seen;
				if (code) failures.set(name, code);

				for (let outage = 0; outage < 2; outage++) {
					expect((await find(seen, 75)).filter((step) => step === name)).toHaveLength(runs);
					await find("current");
				}
			},
		);

		it("restart a program that dies after their attempts are used up", async () => {
			const { find, failures } = await prepare({}, {}, name);
			failures.set(name, "COMMAND_TIMEOUT");
			await find("differs");
			expect(await find("down")).toContain(name);
		});

		it.each([
			[{}, { errorFatal: true }],
			[{ commandFatal: true }, {}],
		])("end the runner with %j %j, unless the program is down", async (options, more) => {
			const { find, failures, end } = await prepare(options, more, name);
			failures.set(name, "COMMAND_FAILED");
			await find("down");
			expect(end()).toBeUndefined();

			await find("differs");
			expect(end()).toMatchObject({ kind: "failed", error: { message: name } });
		});

		it("run while the template fails", async () => {
			const { find } = await prepare({}, { write: () => Promise.reject(new Error("no space")) }, name);
			expect(await find("down")).toContain(name);
		});
	});

	it("are completed by a single run, which fails with them", async () => {
		let seen: Observation = "unknown";
		const settle = async () => {
			seen = "differs";
		};
		const { template, start, log } = world({ once: true, settle });
		const { give, end } = start([
			template("t", () => "text", {
				commandKey: "reload",
				write: async () => ({ changed: true, silent: true }),
				verify: () => Promise.reject(new Error("no response")),
				observe: (step) => (step === "command" ? seen : "unknown"),
			}),
		]);

		await give();
		expect(log).toEqual(["run t", "error no response", "unchanged"]);
		expect(end()).toMatchObject({ kind: "failed" });
	});
});

describe("the run at the start", () => {
	it("happens once, when all unchanged files of the command are rendered", async () => {
		const { template, start, log, files, clock } = world();
		files.set("s", "1").set("t", "2");
		const more = { commandKey: "c", runsAtStart: true };
		const { runner, give } = start([template("s", () => "1", more), template("t", (key) => key("a"), more)]);
		await give();
		expect([log, runner.report().map(({ state }) => state)]).toEqual([[], ["waiting", "waiting"]]);

		await give(["a", "2"]);
		await clock.advanceAsync(600_000);
		expect(log.filter((line) => line.startsWith("run"))).toEqual(["run s"]);
		expect(runner.report()).toMatchObject([{ state: "rendered" }, { state: "rendered" }]);
	});

	it("follows the news that the files are up to date, and is not fatal", async () => {
		const { template, start, files, log } = world({ onUpToDate: () => void log.push("up to date") });
		files.set("t", "1");
		const runCommand = () => Promise.reject(new DiscoError("COMMAND_FAILED", "not running"));
		const more = { commandKey: "c", runsAtStart: true, errorFatal: true, runCommand };
		const { give, end } = start([template("t", () => "1", more)]);
		await give();
		expect([log, end()]).toEqual([["up to date", "error not running", "unchanged"], undefined]);
	});

	it("is retried after a failure, and rolls nothing back", async () => {
		const { template, start, files, clock } = world();
		files.set("t", "1");
		let runs = 0;
		const runCommand = async () => {
			if (++runs < 5) throw new DiscoError("COMMAND_FAILED", "not yet");
		};
		const restore = restoreWith(() => files.delete("t"));
		const { runner, give } = start([
			template("t", () => "1", { commandKey: "c", runsAtStart: true, runCommand, restore }),
		]);
		await give();
		expect(runner.report()).toMatchObject([{ state: "failed" }]);

		await clock.advanceAsync(600_000);
		expect([runs, files.get("t"), runner.report()[0]?.state]).toEqual([5, "1", "rendered"]);
	});
});

describe("a file that somebody else has changed", () => {
	async function prepare(mayRewrite = true) {
		const all = world();
		const compare = async () => ({ foreign: all.files.get("t") === "1" ? [] : ["t"], mayRewrite });
		const started = all.start([all.template("t", (key) => key("a"), { commandKey: "c", compare })]);
		await settle();
		await started.give(["a", "1"]);
		all.log.length = 0;
		return { ...all, ...started };
	}

	it("is written and loaded again within a minute, and an untouched one causes no pass", async () => {
		const { clock, files, log } = await prepare();
		await clock.advanceAsync(600_000);
		expect(log).toEqual([]);

		files.set("t", "foreign");
		await clock.advanceAsync(60_000);
		expect(log).toEqual(["write t", "run t", "rendered"]);
	});

	it("stays while its data cannot be read", async () => {
		const { clock, files, runner } = await prepare();
		runner.readFinished("a", false);
		files.set("t", "foreign");
		await clock.advanceAsync(600_000);
		expect(files.get("t")).toBe("foreign");

		runner.readFinished("a", true);
		await clock.advanceAsync(60_000);
		expect(files.get("t")).toBe("1");
	});

	it("is a failure for as long as it is left to the other program", async () => {
		const { clock, files, runner, log } = await prepare(/* mayRewrite */ false);
		files.set("t", "foreign");
		await clock.advanceAsync(600_000);
		expect([runner.report()[0]?.state, log.filter((line) => line.startsWith("error")).length]).toEqual(["failed", 1]);

		files.set("t", "1");
		await clock.advanceAsync(60_000);
		expect(runner.report()[0]?.state).toBe("rendered");
	});
});

describe("steps that have had no effect", () => {
	const hourMs = 3_600_000;
	const failure = (code: ErrorCode, cause: ErrorCode) =>
		new DiscoError(code, "no effect", { cause: new DiscoError(cause, cause) });

	it.each<[string, ErrorCode, ErrorCode, boolean]>([
		["a full disk", "DESTINATION_UNWRITABLE", "ENOSPC", true],
		["a full disk at the first write", "DESTINATION_UNWRITABLE", "ENOSPC", false],
		["a missing permission", "DESTINATION_UNWRITABLE", "EACCES", true],
		["a check that cannot start", "CHECK_FAILED", "EMFILE", true],
	])("a write is repeated without new data after %s", async (_, code, cause, wasWritten) => {
		const { clock, template, start, files } = world();
		const plain = template("t", (key) => key("a"));
		let isFailing = !wasWritten;
		const write: RunnerTemplate["write"] = (...args) =>
			isFailing ? Promise.reject(failure(code, cause)) : plain.write(...args);
		const { give, runner, end } = start([{ ...plain, write }]);
		await give(["a", "1"]);

		isFailing = true;
		await give(["a", "2"]);
		await clock.advanceAsync(hourMs);
		expect([runner.report()[0]?.state, end()]).toEqual(["failed", undefined]);

		isFailing = false;
		await clock.advanceAsync(60_000);
		expect([files.get("t"), runner.report()[0]?.state]).toEqual(["2", "rendered"]);
	});

	it("a file that its check has rejected waits for new data", async () => {
		const { clock, template, start, log } = world();
		const write = () => Promise.reject(new DiscoError("CHECK_FAILED", "rejected"));
		await start([template("t", (key) => key("a"), { write })]).give(["a", "1"]);
		await clock.advanceAsync(hourMs);
		expect(log).toEqual(["error rejected"]);
	});

	it.each(["runCommand", "verify"] as const)("%s is repeated until it starts, and its file stays", async (step) => {
		const { clock, template, start, log } = world();
		let [isFailing, runs] = [true, 0];
		const action = async () => {
			if (isFailing) throw failure("COMMAND_UNKNOWN", "EAGAIN");
			runs++;
		};
		const restore = restoreWith(() => log.push("rollback"));
		const { give, runner } = start([template("t", (key) => key("a"), { commandKey: "c", restore, [step]: action })]);
		await give(["a", "1"]);
		await clock.advanceAsync(hourMs);
		expect(runner.report()[0]?.state).not.toBe("rendered");

		isFailing = false;
		await clock.advanceAsync(hourMs);
		expect([runs, runner.report()[0]?.state, log.includes("rollback")]).toEqual([1, "rendered", false]);
	});
});

it("verifies a file only after the commands of all changed files have run", async () => {
	const { template, start, log } = world();
	const verify = async () => void log.push("verify site");
	const { give } = start([
		template("site", (key) => key("a"), { commandKey: "site", verify }),
		template("certificate", (key) => key("a"), { commandKey: "certificate" }),
	]);
	await settle();
	await give(["a", "1"]);
	expect(log.filter((line) => /^(run|verify)/.test(line))).toEqual(["run site", "run certificate", "verify site"]);
});
