// Runs a suite of test/suites.json: main.ts SUITE [PART...]. With parts, it runs only the files whose paths contain one
// of them, and no lint. The last line is `N passed, N failed`.
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { isAbsolute, join } from "node:path";
import { dockerVersion, findProgram, toolsDir, toolsPath } from "../../test/support/tools.ts";
import { type LanePlan, logOf, runLane } from "./lane.ts";
import { endAll, run } from "./processes.ts";
import { type FileResult, judge, type Outcome } from "./results.ts";
import { filesOf, type Lane, readSuites, testFiles } from "./suites.ts";
import { storeTimes } from "./times.ts";

const listing = readSuites();
const [name = "", ...parts] = process.argv.slice(2);
const suite = listing.suites[name];
if (suite === undefined) {
	console.error(`test: unknown suite "${name}"; choose one of ${Object.keys(listing.suites).join(", ")}`);
	process.exit(2);
}

process.env["PATH"] = toolsPath;
// The user's settings must not reach the tested programs.
for (const variable of Object.keys(process.env))
	if (/^(CONSUL_|DISCO_COMPAT$)/.test(variable)) delete process.env[variable];
// Node parses these certificates at every start, which takes longer than the rest of its start. Only npm needs them.
const { NODE_EXTRA_CA_CERTS: certificates } = process.env;
if (certificates !== undefined) process.env["DISCO_TEST_CA_CERTS"] = certificates;
delete process.env["NODE_EXTRA_CA_CERTS"];

let isInterrupted = false;
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
	process.on(signal, () => {
		isInterrupted = true;
		endAll();
	});
}

const logs = mkdtempSync(join(tmpdir(), "disco-test-"));
const existing = testFiles();
const outcomes: Outcome[] = [];
const results: FileResult[] = [];

const selectedFiles = (lane: Lane) =>
	[...filesOf(lane, listing, existing)].filter(
		([path]) => parts.length === 0 || parts.some((each) => path.includes(each)),
	);

const cpuMs = () => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);

/** Returns a function that describes the time since this call. */
function stopwatch(): () => string {
	const [startMs, usedMs] = [performance.now(), cpuMs()];
	const seconds = (ms: number) => Math.round(ms / 1000);
	return () => `${seconds(performance.now() - startMs)} s, ${seconds(cpuMs() - usedMs)} CPU seconds on this machine`;
}

function report(what: string, outcome: Outcome, time: string, output: () => string): void {
	outcomes.push(outcome);
	const { passed, failures } = outcome;
	console.log(`${failures.length === 0 ? "ok  " : "FAIL"}  ${what} (${passed} passed; ${time})`);
	if (failures.length > 0) console.log(output());
}

function isAvailable(need: string): boolean {
	if (need === "root") return process.getuid?.() === 0;
	const path = need.replace(/^TOOLS(?=\/)/, toolsDir);
	return isAbsolute(path) ? existsSync(path) : findProgram(need) !== undefined;
}

/** Reports any prerequisites of the selected files that are missing on this machine. Returns whether tests can run. */
function checkNeeds(lanes: readonly Lane[]): boolean {
	const engineNeeds = [
		"root",
		dockerVersion === "old" ? "dockerd" : "dockerd-newest",
		"docker",
		"busybox",
		"haproxy",
		"TOOLS/images/complete",
		"ip",
		"iptables",
		"nsenter",
	];
	const needs = lanes.flatMap((lane) =>
		selectedFiles(lane).flatMap(([, fileNeeds]) => [...fileNeeds, ...(lane.engine === undefined ? [] : engineNeeds)]),
	);
	const failures = [...new Set(needs)]
		.filter((need) => !isAvailable(need))
		.map((need) => (need === "root" ? "this suite needs root" : `${need} is missing; install it with npm run tools`));

	outcomes.push({ passed: 0, failures, skipped: [] });
	return failures.length === 0;
}

/** Runs a command that counts as one test. Returns whether it has passed. */
async function runStep(what: string, command: readonly string[]): Promise<boolean> {
	const time = stopwatch();
	const log = join(logs, `${what}.log`);
	const hasPassed = (await run(command, log)) === 0;
	const outcome = { passed: Number(hasPassed), failures: hasPassed ? [] : [what], skipped: [] };
	report(what, outcome, time(), () => readFileSync(log, "utf8"));
	return hasPassed;
}

/** Returns the part of Vitest's output that describes the failures. */
function failuresIn(log: string): string {
	const text = readFileSync(log, "utf8");
	const start = text.search(/^⎯+ (Failed|Unhandled)/m);
	return start === -1 ? text.slice(-5_000) : text.slice(start, start + 40_000);
}

async function runStage(lanes: readonly Lane[]): Promise<void> {
	// Outside of CI, tests for Linux are skipped on other systems.
	const maySkip = !process.env["CI"];
	const plans = lanes.map(
		(lane, at): LanePlan => ({
			lane,
			files: selectedFiles(lane).map(([path]) => path),
			workersBefore: lanes.slice(0, at).reduce((sum, { workers }) => sum + workers, 0),
			logs,
		}),
	);

	const runs = plans
		.filter(({ files }) => files.length > 0)
		.map(async (plan) => {
			const time = stopwatch();
			const outcome = await runLane(plan);
			// A repeated file has another time than in its own lane.
			const suffix = plan.lane.repeatsWith === undefined ? "" : ` (${plan.lane.name})`;
			results.push(...outcome.results.map((result) => ({ ...result, file: result.file + suffix })));
			report(plan.lane.name, judge(outcome, maySkip), time(), () => failuresIn(logOf(plan)));
		});

	// Wait for all lanes, even if one fails to start, so that each stops its Docker engine.
	for (const each of await Promise.allSettled(runs))
		if (each.status === "rejected") outcomes.push({ passed: 0, failures: [String(each.reason)], skipped: [] });
}

function summarize(time: string): void {
	const passed = outcomes.reduce((sum, each) => sum + each.passed, 0);
	const failures = [
		...outcomes.flatMap((each) => each.failures),
		...(isInterrupted ? ["the run was interrupted"] : []),
	];
	const skipped = outcomes.flatMap((each) => each.skipped);

	if (results.length === 0 && failures.length === 0) failures.push("no test file was chosen");
	if (process.env["DISCO_STORE_TIMES"]) storeTimes(results);
	const slowest = results.toSorted((one, other) => other.seconds - one.seconds).slice(0, 10);
	if (slowest.length > 0) console.log("\nSlowest files:");
	for (const { file, seconds } of slowest) console.log(`${seconds.toFixed(0).padStart(5)} s  ${file}`);

	console.log("");
	for (const test of skipped) console.log(`skip  ${test}`);
	for (const failure of failures.slice(0, 100)) console.log(`FAIL  ${failure}`);

	console.log(`${time}; the logs are in ${logs}\n\nNot run:`);
	for (const other of Object.values(listing.suites))
		if (other !== suite) console.log(`  ${other.command.padEnd(25)} ${other.covers}`);
	console.log(`\n${passed} passed, ${failures.length} failed, ${skipped.length} skipped`);
	process.exitCode = failures.length === 0 ? 0 : 1;
}

const total = stopwatch();
if (checkNeeds(suite.stages.flat())) {
	// .ci/run sets this variable once dist/ has been built.
	const isBuilt =
		process.env["DISCO_BUILT"] === "1" || (await runStep("build", [process.execPath, "scripts/build.mjs"]));
	// Lint runs in parallel with the first stage. The later stages have time limits, so they run without it.
	const hasLint = name === "check" && parts.length === 0 && !isInterrupted;
	const lint = hasLint ? runStep("lint", ["bash", "scripts/lint.sh"]) : undefined;
	for (const lanes of isBuilt ? suite.stages : []) if (!isInterrupted) await Promise.all([runStage(lanes), lint]);
	await lint;
}
summarize(total());
