import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test.each([
	["setImmediate(() => { throw new Error('a bug'); })", "unexpected error: Error: a bug\n    at "],
	["Promise.reject(new Error('a bug'))", "unexpected error: Error: a bug\n    at "],
	["setImmediate(() => { throw null; })", "unexpected error: null"],
])("after %s, the process continues and its probe fails", async (bug, logged) => {
	const script = `
		const { surviveUncaughtErrors } = await import("${new URL("uncaught-errors.ts", import.meta.url)}");
		const probe = surviveUncaughtErrors(process, console.error);
		const before = await probe();
		process.once("beforeExit", async () => console.log(JSON.stringify([before, await probe(), await probe()])));
		${bug};`;
	const args = ["--import=tsx", "--input-type=module", "-e", script];
	const { stdout, stderr } = await promisify(execFile)(process.execPath, args);

	const problem = expect.stringContaining("unexpected error");
	expect(JSON.parse(stdout)).toEqual([null, problem, problem]);
	expect(stderr).toContain(logged);
});
