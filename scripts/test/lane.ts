// Runs the files of one lane with Vitest.
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { startEngine } from "../../test/support/docker-engine.ts";
import { dockerVersion } from "../../test/support/tools.ts";
import { run } from "./processes.ts";
import type { FileResult, LaneRun } from "./results.ts";
import type { Lane } from "./suites.ts";

export interface LanePlan {
	readonly lane: Lane;
	readonly files: readonly string[];
	/** The number of workers in the lanes before this one, so that each worker of a stage has its own addresses. */
	readonly workersBefore: number;
	/** The directory for the lane's log and results. */
	readonly logs: string;
}

/** BuildKit would compress each layer, which doubles the time of a large one. */
const buildOptions = dockerVersion === "old" ? [] : ["--output=type=image,compression=uncompressed"];

export const logOf = ({ lane, logs }: LanePlan) => join(logs, `${lane.name.replaceAll(/\W+/g, "-")}.log`);

const resultsFileOf = (plan: LanePlan) => logOf(plan).replace(/log$/, "jsonl");

export async function runLane(plan: LanePlan): Promise<LaneRun> {
	const { lane, files, workersBefore } = plan;
	const exitCode = await (lane.engine === undefined
		? run(vitest(files), logOf(plan), variablesOf(plan, lane.workers, workersBefore))
		: runInEngines(plan));

	const resultsFile = resultsFileOf(plan);
	const lines = existsSync(resultsFile) ? readFileSync(resultsFile, "utf8").trim().split("\n") : [];
	return { files, exitCode, results: lines.map((line) => JSON.parse(line) as FileResult) };
}

function vitest(files: readonly string[]): readonly string[] {
	return [process.execPath, "node_modules/vitest/vitest.mjs", "run", ...files.map((file) => resolve(file))];
}

function variablesOf(plan: LanePlan, workers: number, workersBefore: number): Readonly<Record<string, string>> {
	return {
		...plan.lane.repeatsWith,
		DISCO_TEST_RESULTS: resultsFileOf(plan),
		DISCO_TEST_WORKERS: String(workers),
		DISCO_TEST_WORKERS_FROM: String(workersBefore),
	};
}

/** Starts an engine for each worker. A worker takes the next file whenever it is free. */
async function runInEngines(plan: LanePlan): Promise<number> {
	const { lane, files, workersBefore } = plan;
	// A single worker needs no queue, and saves the start of Vitest for each file.
	const queue = lane.workers === 1 ? [files] : files.map((file) => [file]);
	const workers = Array.from({ length: Math.min(lane.workers, files.length) }, (_, at) =>
		runInEngine(plan, queue, variablesOf(plan, 1, workersBefore + at)),
	);

	// Wait for all workers, even if one fails to start, so that each stops its engine.
	await Promise.allSettled(workers);
	return Math.max(...(await Promise.all(workers)));
}

async function runInEngine(
	plan: LanePlan,
	queue: (readonly string[])[],
	environment: Readonly<Record<string, string>>,
): Promise<number> {
	const engine = await startEngine();
	const variables = { ...environment, DISCO_ENGINE: engine.dir };
	const scripts =
		plan.lane.engine === "images"
			? [["scripts/docker-images.sh"], ["scripts/image.sh", ...buildOptions]]
			: [["scripts/docker-images.sh", "--run-only"]];

	const runInside = (command: readonly string[]) => run([...engine.inside, ...command], logOf(plan), variables);

	try {
		for (const script of scripts) {
			const exitCode = await runInside(["bash", ...script]);
			if (exitCode !== 0) return exitCode;
		}

		let exitCode = 0;
		for (let files = queue.shift(); files !== undefined; files = queue.shift())
			exitCode = Math.max(exitCode, await runInside(vitest(files)));
		return exitCode;
	} finally {
		await engine.stop();
	}
}
