import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { program, startAgent, type TestAgent, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { background, eventually, outcome, succeed, whileRunning } from "../support/programs.ts";

// Runs every loop in the manual that waits for `disco status`, in a cluster whose warnings do not go away.

const files = readdirSync("docs", { recursive: true, encoding: "utf8" }).map((name) => join("docs", name));
const pages = ["README.md", ...files.filter((name) => name.endsWith(".md"))];
const loops = pages.flatMap((page) => {
	const lines = readFileSync(page, "utf8").match(/^(\w+=.*\n)? *(until|while) .*\bdisco status\b.*done$/gm) ?? [];
	return lines.map((line) => ({ page, line: line.trim() }));
});

const network = newNetwork();
const dir = temporaryDir();
let server: TestAgent | undefined;

/** Runs a script in which `sleep` ends the shell with exit code 99, so that a loop fails if it has to wait. */
function runWithoutWaiting(script: string, address = server?.httpAddress) {
	const functions = `disco() { "${process.execPath}" "${program}" "$@"; }; sleep() { exit 99; }`;
	return outcome("bash", ["-euo", "pipefail", "-c", `${functions}; ${script}`], { env: { CONSUL_HTTP_ADDR: address } });
}

beforeAll(async () => {
	await succeed("mount", ["-t", "tmpfs", "-o", "size=600m,mode=700", "tmpfs", dir]);
	await succeed("fallocate", ["-l", "310m", join(dir, "filler")]);
	server = await startAgent(`${network}.1`, { dir: join(dir, "data") });

	const hasOnlyTheWarning = async () => {
		const { Problems } = JSON.parse((await runWithoutWaiting("disco status -format=json")).stdout);
		return String(Problems.map(({ Code }: { Code: string }) => Code)) === "disk-low";
	};
	await eventually("DISK_LOW", hasOnlyTheWarning, 60_000);
}, 180_000);

afterAll(async () => {
	await server?.kill("SIGKILL");
	await succeed("umount", ["-l", dir]);
});

it("finds the loops of the guides", () => {
	const expected = ["docs/start/toolkit.md", "docs/start/three-machines.md"];
	expect(loops.map(({ page }) => page)).toEqual(expect.arrayContaining(expected));
});

it.each(loops)("$page ends with warnings: $line", async ({ line }) => {
	expect((await runWithoutWaiting(line)).exitCode).toBe(0);
});

it.each(loops)("$page waits for the agent: $line", async ({ line }) => {
	expect((await runWithoutWaiting(line, `${network}.3:8500`)).exitCode).toBe(99);
});

it.each(loops)("$page waits if the command fails: $line", async ({ line }) => {
	expect((await runWithoutWaiting(`export CONSUL_HTTP_TOKEN_FILE=${dir}/none; ${line}`)).exitCode).toBe(99);
});

it("disco status -wait continues while the machine is in maintenance, and ends despite a lasting warning", async () => {
	await runWithoutWaiting("disco maint -enable");
	const waiting = background(process.execPath, [program, "status", "-wait", `-http-addr=${server?.httpAddress}`]);
	onTestFinished(() => waiting.stop());
	await whileRunning([waiting], "the wait", () => waiting.output().includes("Waiting: "));

	await runWithoutWaiting("disco maint -disable");
	await eventually("the status", () => /^Codes: +DISK_LOW$/m.test(waiting.output()));
	expect((await runWithoutWaiting("disco status -wait")).exitCode).toBe(0);
});

it("no page asks its readers to wait for a status without warnings", () => {
	const asksForOk = /\b(until|when|check that)\b[^.\n]*\bstatus`? (is OK|reports (OK|no problem))/i;
	expect(pages.filter((page) => asksForOk.test(readFileSync(page, "utf8")))).toEqual([]);
});
