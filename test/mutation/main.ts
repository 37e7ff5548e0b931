/**
 * Breaks the guards with StrykerJS, and checks that their tests notice (docs/internals/mutation.md).
 *
 *   npm run mutate                     all listed files
 *   npm run mutate -- deploy/          the listed files in a directory
 *   npm run mutate -- lib/x.ts         one file, even if it is not listed
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { readGuards, testsOf } from "./guards.ts";
import { type FileReport, judge } from "./outcome.ts";

const reportFile = ".disco/mutation.json";
const guards = readGuards();

if (Number.parseInt(process.versions.node, 10) < 24) throw new Error("npm run mutate needs Node 24 or newer");

const names = process.argv.slice(2);
const files = names.length === 0 ? [...guards.keys()] : names.flatMap(filesNamed);
const failed = files.filter((file) => !checkFile(file));
console.log(`${files.length - failed.length} passed, ${failed.length} failed`);
process.exitCode = failed.length === 0 ? 0 : 1;

function filesNamed(name: string): readonly string[] {
	if (/\.tsx?$/.test(name) && existsSync(name)) return [name];
	const listed = [...guards.keys()].filter((file) => file.startsWith(name));
	if (listed.length === 0) throw new Error(`${name} is neither a source file nor the directory of a listed file`);
	return listed;
}

/** Each file has a run of its own, because a mutant costs as much as loading the tests that run. */
function checkFile(file: string): boolean {
	const guard = guards.get(file);
	const startedMs = performance.now();
	rmSync(reportFile, { force: true });

	const env = { ...process.env, TESTS: testsOf(file, guard).join(), NODE_COMPILE_CACHE: resolve(".disco/compiled") };
	const args = ["run", "test/mutation/stryker.config.json", "--mutate", file];
	const { status } = spawnSync("node_modules/.bin/stryker", args, { env, stdio: "inherit" });
	const report = status === 0 ? readReport(file) : undefined;
	if (report === undefined) {
		console.log(`FAIL  ${file}: StrykerJS did not finish`);
		return false;
	}

	const { killed, total, survivors, problems } = judge(report, guard?.survivors ?? {});
	const seconds = Math.round((performance.now() - startedMs) / 1000);
	const score = `${Math.floor((100 * killed) / total)} %, ${killed} of ${total} mutants; ${seconds} s`;
	console.log(`${problems.length === 0 ? "ok  " : "FAIL"}  ${file} (${score})`);
	for (const line of [...survivors, ...problems]) console.log(`        ${line}`);
	return problems.length === 0;
}

function readReport(file: string): FileReport | undefined {
	return (JSON.parse(readFileSync(reportFile, "utf8")) as { files: Record<string, FileReport> }).files[file];
}
