import { expect, it, onTestFinished, vi } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import type { Config } from "../config/config.ts";
import { writeCache } from "./cache.ts";
import { writeEmptyRecord } from "./empty-record.ts";
import { findEndangeredPath, readSavedVariables } from "./saved-variables.ts";

type Values = Readonly<Record<string, string>>;

const variables = (values: Values = {}) => new Map(Object.entries(values));
const withFile = (path: string) => ({ file: { path, format: "dotenv" } }) as Config;
const withCache = (cachePath: string) => ({ cachePath }) as Config;
const cacheText = JSON.stringify({ version: 1, sources: ["other"], variables: [["A", "1"]] });

/** Returns the path whose values would be lost if the source `app` were accepted as empty. */
function endangered(config: Config, next: Values = {}, overriding: Values = {}): string | undefined {
	const saved = readSavedVariables(config, silentLogger);
	const replacements = { forFile: variables(next), forCache: variables(next) };
	return findEndangeredPath(saved, replacements, { id: "app", overriding: variables(overriding) }, config);
}

it.each<[string, Values, Values, boolean]>([
	["is removed", {}, {}, true],
	["is changed", { A: "2" }, {}, true],
	["is removed while another one is overridden", { B: "2" }, { B: "2" }, true],
	["stays", { A: "1", B: "2" }, {}, false],
	["is changed by a source that takes precedence", { A: "2" }, { A: "2" }, false],
])("a saved value that %s: %j, overridden by %j, is endangered: %s", (_, next, overriding, expected) => {
	const dir = scratchDir({ env: "A=1\n", cache: cacheText });
	expect(endangered(withFile(dir.path("env")), next, overriding)).toBe(expected ? dir.path("env") : undefined);
	expect(endangered(withCache(dir.path("cache")), next, overriding)).toBe(expected ? dir.path("cache") : undefined);
});

it("a file whose variables are unknown is endangered", () => {
	const path = scratchDir({ env: "A='cannot be parsed" }).path("env");
	expect(endangered(withFile(path), { A: "1" })).toBe(path);
});

it("a file that cannot be read counts as unknown, and a corrupt cache as empty, each with a warning", () => {
	const dir = scratchDir({ cache: "corrupt" });
	const config = { ...withFile(dir.path("x".repeat(300))), cachePath: dir.path("cache") };
	const warn = vi.fn();

	expect(readSavedVariables(config, { ...silentLogger, warn })).toEqual({ inFile: undefined, inCache: new Map() });
	expect(warn).toHaveBeenCalledTimes(2);
});

it("nothing is endangered, and nothing is logged, where no values are saved", () => {
	const dir = scratchDir({ empty: "" });
	const files = [dir.path("empty"), dir.path("missing"), dir.path()].map(withFile);
	const warn = vi.fn();

	for (const config of [{} as Config, withCache(dir.path("missing")), ...files]) {
		expect(readSavedVariables(config, { ...silentLogger, warn })).toEqual({ inFile: new Map(), inCache: new Map() });
		expect(endangered(config)).toBeUndefined();
	}
	expect(warn).not.toHaveBeenCalled();
});

it("standard output has no saved values, even if a file is named -", () => {
	const dir = scratchDir({ "-": "A=1\n" });
	const previous = process.cwd();
	process.chdir(dir.path());
	onTestFinished(() => process.chdir(previous));

	expect(endangered(withFile("-"))).toBeUndefined();
});

it.each([
	["is endangered although the file keeps its values", variables(), true],
	["is safe if it will not be written", undefined, false],
])("the cache %s", (_, forCache, expected) => {
	const dir = scratchDir();
	const config = { ...withFile(dir.path("env")), cachePath: dir.path("cache") };
	const values = variables({ A: "1" });
	const empty = { id: "app", overriding: variables() };

	const path = findEndangeredPath({ inFile: values, inCache: values }, { forFile: values, forCache }, empty, config);
	expect(path).toBe(expected ? config.cachePath : undefined);
});

it("an empty source endangers the cache, unless it was empty when this content was written", async () => {
	const dir = scratchDir({ cache: cacheText });
	const path = dir.path("cache");
	await writeEmptyRecord(path, ["other"]);
	expect(endangered(withCache(path))).toBe(path);

	await writeEmptyRecord(path, ["app"]);
	expect(endangered(withCache(path))).toBeUndefined();
	expect(dir.isPrivate(".cache.empty")).toBe(true);

	await writeCache(path, ["app"], variables({ A: "2" }));
	expect(endangered(withCache(path))).toBe(path);
});
