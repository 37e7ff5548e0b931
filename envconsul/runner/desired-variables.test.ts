import { expect, test } from "vitest";
import { createLogger, silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/clock.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { parseCommandLine } from "../config/command-line.ts";
import { buildConfig } from "../config/config.ts";
import type { Session } from "../sources/session.ts";
import type { SourceResponse } from "../variables/environment.ts";
import { VariableResolver } from "./desired-variables.ts";

const args = ["-prefix", "app", "env"];
const configWith = (compat: boolean) =>
	buildConfig(parseCommandLine(args, compat).layer, { environment: {}, client: {}, once: false, compat });

function sessionWith(keys: readonly string[], compat: boolean): Session {
	const source = configWith(compat).sources[0];
	if (source?.kind !== "prefix") throw new Error("no prefix");
	const pairs = keys.map((key) => ({ key: `app/${key}`, value: Buffer.from("v"), modifyIndex: 1 }));
	const responses: readonly SourceResponse[] = [{ kind: "prefix", source, pairs }];
	return {
		responses: () => responses,
		secretResponses: () => [],
		isDegraded: () => false,
		isFresh: () => true,
		problem: () => undefined,
		close() {},
	};
}

test("a key with an equals sign does not become another variable, and is logged once", () => {
	const lines: string[] = [];
	const logger = createLogger({ level: "warn", clock: nodeClock, write: (line) => void lines.push(line) });
	const resolver = new VariableResolver(new Map([["HOME", "/h"]]), logger);
	const session = sessionWith(["a=b", "c"], false);
	for (const _ of [1, 2]) {
		const found = resolver.resolve(session, configWith(false));
		expect([...(found?.child.keys() ?? [])]).toEqual(["HOME", "c"]);
		expect([...(found?.forFile.keys() ?? [])]).toEqual(["a=b", "c"]);
	}
	expect(lines).toEqual([expect.stringContaining('ignored the key "a=b"')]);
	expect(resolver.resolve(sessionWith(["a=b"], true), configWith(true))?.child.has("a=b")).toBe(true);
});

test("defaults replace unavailable keys, but not unavailable secrets", () => {
	const config = { ...configWith(false), defaults: new Map([["A", "1"]]) };
	const degraded = { ...sessionWith([], false), responses: () => undefined, isDegraded: () => true };
	const resolver = new VariableResolver(new Map(), silentLogger);

	expect(resolver.resolve(degraded, config)?.child).toEqual(config.defaults);
	expect(resolver.resolve({ ...degraded, secretResponses: () => undefined }, config)).toBeUndefined();
});

test("an empty source at the start does not replace a file's values", () => {
	const file = { path: scratchDir({ env: "A=1\n" }).path("env"), format: "dotenv" } as const;
	const resolver = new VariableResolver(new Map(), silentLogger);

	expect(resolver.resolve(sessionWith([], false), { ...configWith(false), file })).toBeUndefined();
	expect(resolver.refusal).toContain(file.path);
});

/** Resolves a command line whose prefixes and keys are all empty, except the prefix `full`. */
function resolveEmpty(line: string) {
	const words = [...line.split(" "), "env"];
	const [once, compat] = [words.includes("-once"), words.includes("-compat")];
	const config = buildConfig(parseCommandLine(words, compat).layer, { environment: {}, client: {}, once, compat });
	const pairs = [{ key: "full/A", value: Buffer.from("v"), modifyIndex: 1 }];
	const responses = config.sources.map(
		(source) => ({ kind: source.kind, source, pairs: source.id.includes("full") ? pairs : [] }) as SourceResponse,
	);

	const resolver = new VariableResolver(new Map([["HOME", "/h"]]), silentLogger);
	const desired = resolver.resolve({ ...sessionWith([], compat), responses: () => responses }, config);
	return { starts: desired !== undefined, refusal: resolver.refusal, warning: resolver.warning };
}

test.each([
	["-prefix app", '"disco kv put app/NAME VALUE", or use -optional-prefix'],
	["-optional-prefix more -prefix app@dc2", '"disco kv put -datacenter dc2 app/NAME VALUE"'],
	["-map A=app/a", '"disco kv put app/a VALUE", or use -default'],
])("waits if all sources are empty, and fails with -once: %s", (line, advice) => {
	expect(resolveEmpty(line)).toMatchObject({ starts: false, refusal: expect.stringContaining(advice) });
	expect(() => resolveEmpty(`-once ${line}`)).toThrow(advice);
});

test.each(["-prefix full -prefix app", "-prefix app -default A=1"])("starts with a warning: %s", (line) => {
	expect(resolveEmpty(line)).toEqual({ starts: true, warning: expect.stringContaining("no keys under app/") });
});

test.each([
	"-optional-prefix app",
	"-prefix full -optional-prefix app",
	"-prefix full -map B=app/b",
	"-map A=app/a -default A=1",
	"-compat -prefix app",
])("starts without a warning: %s", (line) => {
	expect(resolveEmpty(line)).toEqual({ starts: true });
});
