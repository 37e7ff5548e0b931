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

export async function runLane(plan: LanePlan): Promise<LaneRun> {
	const { lane, files, workersBefore } = plan;
	const log = logOf(plan);
	const resultsFile = log.replace(/log$/, "jsonl");
	const vitest = [
		...[process.execPath, "node_modules/vitest/vitest.mjs", "run"],
		...files.map((file) => resolve(file)),
	];
	const environment = {
		DISCO_TEST_RESULTS: resultsFile,
		DISCO_TEST_WORKERS: String(lane.workers),
		DISCO_TEST_WORKERS_FROM: String(workersBefore),
	};

	const exitCode = await (lane.engine === undefined
		? run(vitest, log, environment)
		: runInEngine(lane.engine, vitest, log, environment));
	const lines = existsSync(resultsFile) ? readFileSync(resultsFile, "utf8").trim().split("\n") : [];

	return { files, exitCode, results: lines.map((line) => JSON.parse(line) as FileResult) };
}

async function runInEngine(
	images: "base" | "images",
	command: readonly string[],
	log: string,
	environment: Readonly<Record<string, string>>,
): Promise<number> {
	const engine = await startEngine();
	const variables = { ...environment, DISCO_ENGINE: engine.dir };
	const scripts =
		images === "images"
			? [["scripts/docker-images.sh"], ["scripts/image.sh", ...buildOptions]]
			: [["scripts/docker-images.sh", "--run-only"]];

	try {
		for (const script of scripts) {
			const exitCode = await run([...engine.inside, "bash", ...script], log, variables);
			if (exitCode !== 0) return exitCode;
		}
		return await run([...engine.inside, ...command], log, variables);
	} finally {
		await engine.stop();
	}
}
