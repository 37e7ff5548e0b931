import { readdirSync } from "node:fs";
import { text } from "node:stream/consumers";
import { expect, it } from "vitest";
import { runCommand } from "../../lib/process/run-command.ts";
import { startScript } from "../../lib/process/start-script.ts";

// These tests need their own process, because unit tests run in threads, which get no real pipes.

async function run(script: string, input?: string) {
	const { outputs, closed } = await startScript("sh", ["-c", script], input === undefined ? {} : { input });
	return { output: (await Promise.all(outputs.map(text))).join(""), code: (await closed).code };
}

it("lets a script open its standard streams by their names", async () => {
	const script = "echo a >/dev/stdout; echo b >/dev/stderr; cat /dev/stdin; cat /dev/stdin; echo d; exit 3";
	expect(await run(script, "c\n")).toEqual({ output: "a\nb\nc\nd\n", code: 3 });
});

it("passes more input than a pipe holds, and ends if the script does not read it", async () => {
	const input = "x".repeat(300_000);
	expect((await run("cat /dev/stdin", input)).output).toHaveLength(input.length);
	expect(await run("exit 0", input)).toEqual({ output: "", code: 0 });
});

it("keeps the outputs of many scripts apart, and leaks no descriptor when a start fails", async () => {
	const numbers = Array.from({ length: 40 }, (_, at) => String(at));
	const results = await Promise.all(numbers.map((each) => run(`printf ${each} >/dev/stdout`)));
	expect(results.map(({ output }) => output)).toEqual(numbers);
	const before = readdirSync("/dev/fd").length;
	for (let count = 0; count < 20; count++)
		await expect(startScript("/no/such", [], { input: "x" })).rejects.toMatchObject({ code: "ENOENT" });
	// Up to 32 unused pipes stay open.
	expect(readdirSync("/dev/fd").length).toBeLessThanOrEqual(before + 32);
});

it("lets a command whose output is captured write to /dev/stderr", async () => {
	const options = { environment: { PATH: process.env["PATH"] ?? "" }, timeoutMs: 0, capture: true };
	const failed = runCommand({ argv: ["sh", "-c", "echo bad line >/dev/stderr; exit 1"] }, options);
	await expect(failed).rejects.toThrow(/status 1: bad line$/);
	await expect(runCommand({ argv: ["/no/such"] }, options)).rejects.toThrow("no such program");
});
