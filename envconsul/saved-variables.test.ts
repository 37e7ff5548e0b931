import { expect, it } from "vitest";
import { silentLogger } from "../lib/log/index.ts";
import { scratchDir } from "../test/support/scratch.ts";
import { writeCache } from "./cache.ts";
import { parseCommandLine } from "./command-line.ts";
import { buildConfig } from "./config.ts";
import { writeEmptyRecord } from "./empty-record.ts";
import { findUnexpectedlyEmpty } from "./empty-sources.ts";
import type { SourceResponse } from "./environment.ts";
import { findEndangeredPath, readSavedVariables } from "./saved-variables.ts";

const none = new Map<string, string>();
const configWith = (...args: string[]) =>
	buildConfig(parseCommandLine([...args, "env"], false).layer, {
		environment: {},
		client: {},
		once: false,
		compat: false,
	});

/** Returns whether saved values would be lost if the source `app` were accepted as empty. */
function isEndangered(option: string, path: string): boolean {
	const config = configWith("-prefix=app", option, path);
	const saved = readSavedVariables(config, silentLogger);
	return findEndangeredPath(saved, { forFile: none, forCache: none }, { id: "app", overriding: none }, config) === path;
}

it.each([
	["A=1\n", true],
	["A='cannot be parsed", true],
	["", false],
])("an empty source endangers the file %j: %s", (env, expected) => {
	expect(isEndangered("-file", scratchDir({ env }).path("env"))).toBe(expected);
});

it("an empty source endangers the cache, unless it was empty when this content was written", async () => {
	const dir = scratchDir();
	const path = dir.path("cache");
	await writeCache(path, ["app"], new Map([["A", "1"]]));
	expect(isEndangered("-cache", path)).toBe(true);

	await writeEmptyRecord(path, ["app"]);
	expect(isEndangered("-cache", path)).toBe(false);
	expect(dir.isPrivate(".cache.empty")).toBe(true);

	await writeCache(path, ["app"], new Map([["A", "2"]]));
	expect(isEndangered("-cache", path)).toBe(true);
});

it.each([
	["-prefix", [], 1],
	["-prefix", ["app/"], 1],
	["-prefix", ["app/a"], 0],
	["-optional-prefix", [], 0],
])("%s with the keys %j counts as %i unexpectedly empty sources", (option, keys, count) => {
	const [source] = configWith(option, "app").sources;
	const pairs = keys.map((key) => ({ key, value: Buffer.from("v"), modifyIndex: 1 }));
	expect(findUnexpectedlyEmpty([{ kind: "prefix", source, pairs } as SourceResponse])).toHaveLength(count);
});
