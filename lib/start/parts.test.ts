import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Script } from "node:vm";
import { afterAll, beforeEach, expect, it } from "vitest";
import { compiledFileName, runParts } from "./parts.ts";
import { packCompiled } from "./stored.ts";

const dir = mkdtempSync(join(tmpdir(), "parts-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const seen: unknown[] = [];
beforeEach(() => seen.splice(0));

function write(name: string, body: string): void {
	writeFileSync(join(dir, name), `(function (exports, require, module, __filename) {"use strict";${body}})`);
}

function run(main: string): ReadonlyMap<string, Script> {
	const scripts = new Map<string, Script>();
	const nodeRequire = (name: string) => (name === "seen" ? seen : undefined);
	runParts(dir, main, nodeRequire, (part, script) => scripts.set(part, script));
	return scripts;
}

it("runs parts that need each other, each one once", () => {
	write("a.js", 'const b = require("./b.js"); require("./b.js"); require("seen").push(b.name);');
	write("b.js", 'exports.name = "b"; require("./a.js"); require("seen").push(__filename, this);');
	expect([...run("a.js").keys()]).toEqual(["a.js", "b.js"]);
	expect(seen).toEqual([join(dir, "b.js"), undefined, "b"]);
});

it("gives distant addresses more time in a program that uses the network", ({ onTestFinished }) => {
	const beforeMs = net.getDefaultAutoSelectFamilyAttemptTimeout();
	onTestFinished(() => net.setDefaultAutoSelectFamilyAttemptTimeout(beforeMs));
	write("client.js", 'require("node:https");');

	runParts(dir, "client.js", () => net);
	expect(net.getDefaultAutoSelectFamilyAttemptTimeout()).toBe(1_500);
});

it.each([
	[["--max-old-space-size=900"], "a.compiled"],
	[["--v8-pool-size=1", "--no-maglev"], "a--no-maglev.compiled"],
	[["--optimize-for-size", "--no-maglev"], "a--no-maglev--optimize-for-size.compiled"],
])("keeps the functions for the options %j in %s", (options, name) => {
	expect(compiledFileName("a.js", options)).toBe(name);
});

it.each([
	["the stored functions", (stored: Buffer) => stored, false],
	["a part of them", (stored: Buffer) => stored.subarray(0, -8), undefined],
	[
		"one changed bit",
		(stored: Buffer) => stored.map((byte, at) => (at === stored.length - 99 ? byte ^ 4 : byte)),
		undefined,
	],
	["functions for other options", (stored: Buffer) => packCompiled(stored.subarray(8).fill(1, 8, 12)), true],
	["another file", () => Buffer.from("damaged"), undefined],
	["nothing", () => Buffer.alloc(0), undefined],
])("runs a part next to %s", (name, change, isRejected) => {
	// V8 caches the scripts that it has compiled in this process, so the first run needs different source text of the
	// same length.
	const writeWith = (letter: string) =>
		write("c.js", `function f() { return "${letter} ${name}"; } require("seen").push(f());`);
	writeWith("a");
	const stored = packCompiled(run("c.js").get("c.js")?.createCachedData() ?? Buffer.alloc(0));
	writeFileSync(join(dir, compiledFileName("c.js")), change(stored));
	writeWith("b");
	expect(run("c.js").get("c.js")?.cachedDataRejected).toBe(isRejected);
	// V8 compares only the length of the source. That is why the build deletes a part's cached code when it writes the
	// part.
	expect(seen).toEqual([`a ${name}`, `${isRejected === false ? "a" : "b"} ${name}`]);
});
