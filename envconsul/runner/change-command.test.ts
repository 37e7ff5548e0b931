import { existsSync } from "node:fs";
import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger as logger } from "../../lib/log/index.ts";
import { nodeClock as clock } from "../../lib/node/index.ts";
import { eventually } from "../../test/support/programs.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { parseCommandLine } from "../config/command-line.ts";
import { buildConfig } from "../config/config.ts";
import { readCache } from "../files/cache.ts";
import { ChangeCommand } from "./change-command.ts";
import { Outputs } from "./outputs.ts";

function desired(value: string) {
	const variables = new Map([["A", value]]);
	return { child: variables, forFile: variables, forCache: variables, version: value };
}

it.each([
	{ line: "true", runs: "new\n", file: "new", cache: "new", state: "current" },
	{ line: "test $A = old", runs: "new\nold\n", file: "old", cache: "old", state: "outdated" },
	{ line: "kill -9 $$", runs: "new\n", file: "new", cache: "old", state: "outdated" },
])("after the command $line, the file is $file and the cache $cache", async ({ line, runs, file, cache, state }) => {
	const dir = scratchDir();
	const { layer } = parseCommandLine(["-prefix=app", `-file=${dir.path("env")}`, `-cache=${dir.path("cache")}`], false);
	const config = buildConfig(layer, { environment: {}, client: {}, once: true, compat: false });
	const outputs = new Outputs(logger, () => {});
	await outputs.write(desired("old"), config);

	await new ChangeCommand({ path: process.env["PATH"], clock, logger, outputs }).apply({
		line: `echo $A >>'${dir.path("runs")}'; ${line}`,
		next: desired("new"),
		config,
		isSuperseded: () => false,
		environmentFor: () => desired("old").child,
	});

	expect(dir.read("runs")).toBe(runs);
	expect(dir.read("env")).toContain(file);
	expect(dir.isPrivate("env")).toBe(true);
	expect(readCache(dir.path("cache"))?.get("A")).toBe(cache);
	expect(await outputs.compare(desired("new"), config)).toBe(state);
});

it("a command is reported once it has run for a minute, and until it ends", async () => {
	const dir = scratchDir();
	const config = buildConfig(parseCommandLine(["-prefix=app", `-file=${dir.path("env")}`], false).layer, {
		environment: {},
		client: {},
		once: true,
		compat: false,
	});
	const time = new FakeClock();
	const outputs = new Outputs(logger, () => {});
	const command = new ChangeCommand({
		path: process.env["PATH"],
		clock: { ...clock, monotonicMs: () => time.monotonicMs() },
		logger,
		outputs,
	});

	const applying = command.apply({
		line: `cd '${dir.path("")}'; touch begun; until test -e end; do sleep 0.05; done`,
		next: desired("new"),
		config,
		isSuperseded: () => false,
		environmentFor: () => new Map(),
	});
	await eventually("the start", () => existsSync(dir.path("begun")));
	expect(command.delay).toBeUndefined();
	await eventually("the report", () => time.advanceAsync(60_000).then(() => command.delay));

	dir.write("end", "");
	expect([await applying, command.delay]).toEqual(["applied", undefined]);
});
