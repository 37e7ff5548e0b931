/**
 * Process 1 of the disco-all and disco-edge images: `disco-start all|edge [ARGUMENTS]`. It starts by setting V8 flags
 * that keep its own memory use low.
 */
import { setFlagsFromString } from "node:v8";
import { errorMessage } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/index.ts";
import { safeExitFlags } from "../lib/start/exit-flags.ts";
import { allPrograms } from "./all.ts";
import { EdgeContainer } from "./container.ts";
import { exitedProgramsProbe, serveHealth } from "./health.ts";
import { edgeUsage } from "./plan.ts";
import { supervise } from "./supervisor.ts";
import { nodeEdgeSystem } from "./system.ts";
import { surviveUncaughtErrors } from "./uncaught-errors.ts";

for (const flag of ["--optimize-for-size", "--semi-space-growth-factor=1", ...safeExitFlags]) setFlagsFromString(flag);

/**
 * How long disco-all waits for its programs to stop. Docker kills the container 10 s after SIGTERM, so exit before
 * that. The kernel then kills all other processes in the container.
 */
const stopTimeoutMs = 8_000;

/**
 * The socket for Docker's health check of disco-edge; the Dockerfile uses the same path. It is in /dev because each
 * container has its own /dev, which is writable even with --read-only.
 */
const edgeHealthSocket = "/dev/disco-health.sock";

const [image, ...args] = process.argv.slice(2);
/** `disco-edge tools` writes an archive of the programs instead of running them. */
const isTools = image === "edge" && args[0] === "tools";
const log = (line: string) => void process.stderr.write(`${image === "edge" ? "disco-edge" : "all-in-one"}: ${line}\n`);

// Hide the join token, because every user of the machine can see the process list.
if (args.some((arg) => arg.includes("disco-join-"))) process.title = "disco-start edge join <hidden>";

/** A closed log pipe must not crash process 1. */
process.stderr.on("error", () => {});

const uncaughtErrorsProbe = surviveUncaughtErrors(process, log);

const stop = new AbortController();
for (const signal of ["SIGTERM", "SIGINT"] as const) process.on(signal, () => stop.abort());

async function run(): Promise<void> {
	const wantsHelp = args.some((arg) => /^--?h(elp)?$/.test(arg));
	if (image === "edge" && wantsHelp) return void process.stdout.write(edgeUsage);
	if (isTools) return (await import("./tools.ts")).writeTools(args.slice(1), stop.signal);
	if (image === "edge") return runEdge();

	stop.signal.addEventListener("abort", () => setTimeout(() => process.exit(0), stopTimeoutMs));
	const programs = allPrograms(args, process.env);
	const failures = new Map<string, string>();
	const probes = [uncaughtErrorsProbe, exitedProgramsProbe(failures), ...programs.probes];
	const health = serveHealth(programs.healthSocket, () => probes, log);
	await supervise(programs, { clock: nodeClock, log, stop: stop.signal, failures });
	health.close();
}

async function runEdge(): Promise<void> {
	const container = new EdgeContainer(nodeEdgeSystem(args, process.env), log, stop.signal);
	serveHealth(edgeHealthSocket, () => [uncaughtErrorsProbe, ...container.probes], log);
	await container.run();
}

run().then(
	() => {
		// `process.exit()` can hang if one of V8's compiler threads is waiting for a garbage collection. That is likely
		// after `tools` has filled the heap with the archive, so let that command exit naturally.
		if (!isTools) process.exit();
	},
	(error: unknown) => {
		log(errorMessage(error));
		process.exit(1);
	},
);
