import { expect, it } from "vitest";
import { deployError } from "./errors.ts";
import { Output } from "./output.ts";
import { printError } from "./steps/recovery.ts";

it.each([
	["an error", (output: Output) => printError(deployError("wrong hush"), output)],
	["a container's log", (output: Output) => output.details(["wrong hush"])],
])("hides secrets in %s", (_, report) => {
	const printed: unknown[] = [];
	const print = (text: unknown) => void printed.push(text);
	const output = new Output({ stdout: print, stderr: print, stdin: async () => Buffer.alloc(0), env: {} }, false);
	output.redactor.add({ PASSWORD: "hush" });

	report(output);
	expect(printed.join("")).toMatch(/wrong \$\{PASSWORD\}/);
});
