import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { nodeClock } from "../../lib/node/index.ts";
import { fileDependency } from "../dependencies/index.ts";
import { parse } from "../gotmpl/index.ts";
import { createFunctions, type FunctionContext } from "./index.ts";

let dir = "";
beforeAll(() => {
	dir = realpathSync(mkdtempSync(join(tmpdir(), "template-sandbox-")));
	mkdirSync(join(dir, "box"), { recursive: true });
	writeFileSync(join(dir, "secret"), "secret");
	writeFileSync(join(dir, "box/in"), "inside");
	symlinkSync("..", join(dir, "box/up"));
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

describe("the sandbox", () => {
	it("refuses a link that is changed after the first read", async () => {
		const box = join(dir, "box");
		symlinkSync("in", join(box, "swapped"));
		const dependency = fileDependency(join(box, "swapped"), box);
		const options = { index: 0, waitMs: 0, consistency: "default", signal: new AbortController().signal } as const;
		const fetch = () => dependency.fetch({ clock: nodeClock, client: undefined as never }, options);
		expect((await fetch()).value).toBe("inside");
		rmSync(join(box, "swapped"));
		symlinkSync("../secret", join(box, "swapped"));
		await expect(fetch()).rejects.toThrow("is outside of sandbox");
	});

	it("also restricts what templates write and run, but not with -compat", () => {
		const call = (text: string, sandboxesEffects: boolean) => {
			const context = { sandboxPath: join(dir, "box"), sandboxesEffects, environment: process.env };
			const functions = createFunctions(context as unknown as FunctionContext, []);
			return parse({ name: "", text, functions }).execute({ functions });
		};

		const write = (path: string) => `{{ writeToFile "${join(dir, path)}" "" "" "0644" "x" }}`;
		expect(call(write("box/new/file"), true)).toBe("");
		expect(() => call(write("outside"), true)).toThrow("is outside of sandbox");
		expect(() => call(write("box/up/outside"), true)).toThrow("is outside of sandbox");
		expect(call(write("outside"), false)).toBe("");

		const plugin = `{{ plugin "cat" "${join(dir, "secret")}" }}`;
		expect(() => call(plugin, true)).toThrow("plugin is not allowed with sandbox_path");
		expect(call(plugin, false)).toBe("secret");
		expect(call('{{ plugin "" "x" }}', true)).toBe("");
	});
});
