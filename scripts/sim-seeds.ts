/**
 * Runs simulated clusters under faults on all cores: `npm run sim -- seeds 10000`. Each seed is one cluster for a
 * minute of simulated time. Prints every violation with the command that repeats it. The exit code is 1 after a
 * violation.
 */
import { type ChildProcess, fork } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import type { SeedReport } from "./sim-seeds-worker.ts";

const { values, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		first: { type: "string", default: "1" },
		seed: { type: "string" },
		trace: { type: "boolean", default: false },
		jobs: { type: "string", default: String(availableParallelism()) },
	},
});
const first = Number(values.seed ?? values.first);
const count = values.seed === undefined ? Number(positionals[0] ?? 1_000) : 1;
const jobs = Math.min(Number(values.jobs), count);

if (![first, count, jobs].every((value) => Number.isInteger(value) && value > 0)) {
	console.error("usage: npm run sim -- seeds [COUNT] [--first SEED] [--jobs PROCESSES], or --seed SEED [--trace]");
	process.exit(2);
}

/**
 * These options save a fifth of the CPU time: most objects live for less than a simulated second, errors are frequent
 * and their stacks are never read, and all functions quickly become hot.
 */
const execArgv = [
	"--min-semi-space-size=64",
	"--max-semi-space-size=64",
	"--no-lazy-feedback-allocation",
	"--always-sparkplug",
	...(values.trace ? [] : ["--stack-trace-limit=0"]),
];

/** A seed that runs longer than this is considered hung. The slowest ones take seconds. */
const seedMsMax = 300_000;
const progressEveryMs = 30_000;

const startMs = performance.now();
const sums = { simulatedMs: 0, cpuMs: 0, elections: 0, acknowledgedWrites: 0, lockGrants: 0, entries: 0 };
let next = first;
let done = 0;
let violations = 0;

const seconds = (ms: number) => `${(ms / 1_000).toFixed(0)} s`;

function reportViolation(seed: number, what: string): void {
	violations++;
	console.log(`seed ${seed}: ${what}\n  reproduce it with: npm run sim -- seeds --seed ${seed} --trace`);
}

/** Runs seeds in one process until none is left. Starts another process if this one exits or hangs. */
function runSeeds(program: string): Promise<void> {
	return new Promise((resolve) => {
		let child: ChildProcess;
		let running: number | undefined;
		let timeout: NodeJS.Timeout | undefined;

		const runNext = () => {
			clearTimeout(timeout);
			running = next < first + count ? next++ : undefined;
			if (running === undefined) {
				child.disconnect();
				resolve();
				return;
			}
			child.send(running);
			timeout = setTimeout(() => child.kill("SIGKILL"), seedMsMax);
		};

		const start = () => {
			const env = { ...process.env, ...(values.trace ? { SIM_TRACE: "1" } : {}) };
			child = fork(program, { env, execArgv });

			child.on("message", (report: SeedReport) => {
				done++;
				for (const name of Object.keys(sums) as (keyof typeof sums)[]) sums[name] += report[name];
				if (report.violation !== undefined) reportViolation(report.seed, report.violation);
				runNext();
			});

			child.on("exit", (code, signal) => {
				if (running === undefined) return;
				reportViolation(running, `the process exited with ${signal ?? `code ${code}`}`);
				start();
			});

			runNext();
		};

		start();
	});
}

const dir = mkdtempSync(join(tmpdir(), "disco-sim-"));
const program = join(dir, "worker.mjs");
// One file with plain functions is faster than the modules that tsx makes.
await build({
	entryPoints: [join(import.meta.dirname, "sim-seeds-worker.ts")],
	outfile: program,
	bundle: true,
	platform: "node",
	format: "esm",
	target: "node20",
	logLevel: "warning",
	banner: { js: 'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);' },
});

const progress = setInterval(() => {
	console.log(`${done} of ${count} seeds, ${violations} violations, ${seconds(performance.now() - startMs)}`);
}, progressEveryMs);
try {
	await Promise.all(Array.from({ length: jobs }, () => runSeeds(program)));
} finally {
	clearInterval(progress);
	rmSync(dir, { recursive: true });
}

console.log(`seeds            ${count} (${first} to ${first + count - 1})`);
console.log(`violations       ${violations}`);
console.log(`virtual time     ${(sums.simulatedMs / 3_600_000).toFixed(1)} hours`);
console.log(`real time        ${seconds(performance.now() - startMs)}, ${seconds(sums.cpuMs)} of CPU time`);
console.log(
	`in all clusters  ${sums.elections} elections, ${sums.entries} log entries, ${sums.acknowledgedWrites} acknowledged writes, ${sums.lockGrants} locks`,
);
process.exitCode = violations > 0 ? 1 : 0;
