/** Process 1 of the disco-all and disco-edge images: `disco-start all|edge [ARGUMENTS]`. */
import { setFlagsFromString } from "node:v8";
import { errorMessage } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/index.ts";
import { safeExitFlags } from "../lib/start/exit-flags.ts";
import { allPrograms } from "./all.ts";
import { EdgeContainer } from "./edge-container.ts";
import { edgeUsage } from "./edge-plan.ts";
import { exitedProgramsProbe, serveHealth } from "./health.ts";
import { supervise } from "./supervisor.ts";

for (const flag of ["--optimize-for-size", "--semi-space-growth-factor=1", ...safeExitFlags]) setFlagsFromString(flag);

/**
 * Docker kills the container 10 s after SIGTERM, so exit before that. The kernel then kills all other processes in the
 * container.
 */
const stopTimeoutMs = 8_000;

const [image, ...args] = process.argv.slice(2);
const isTools = image === "edge" && args[0] === "tools";
const log = (line: string) => void process.stderr.write(`${image === "edge" ? "disco-edge" : "all-in-one"}: ${line}\n`);

// Hide the join token, because every user of the machine can see the process list.
if (args.some((arg) => arg.includes("disco-join-"))) process.title = "disco-start edge join <hidden>";

process.stderr.on("error", () => {});
// A bug in the registrator, which runs in this process, must not take down the balancer. Its next sync with Docker
// repairs whatever it missed.
process.on("uncaughtException", (error) => log(`unexpected error: ${error.stack ?? error.message}`));

const stop = new AbortController();
for (const signal of ["SIGTERM", "SIGINT"] as const) process.on(signal, () => stop.abort());

async function run(): Promise<void> {
	if (image === "edge" && args.some((arg) => /^--?h(elp)?$/.test(arg))) return void process.stdout.write(edgeUsage);
	if (isTools) return (await import("./tools.ts")).writeTools(args.slice(1), stop.signal);
	if (image === "edge") return new EdgeContainer(args, process.env, log).run(stop.signal);

	stop.signal.addEventListener("abort", () => setTimeout(() => process.exit(0), stopTimeoutMs));
	const programs = allPrograms(args, process.env);
	const failures = new Map<string, string>();
	const health = serveHealth(programs.healthSocket, () => [exitedProgramsProbe(failures), ...programs.probes], log);
	await supervise(programs, { clock: nodeClock, log, stop: stop.signal, failures });
	health.close();
}

run().then(
	// `tools` exits naturally: writing the archive fills the heap, and an exit without `process.exit()` also stops the
	// other compilers' threads.
	() => isTools || process.exit(),
	(error: unknown) => {
		log(errorMessage(error));
		process.exit(1);
	},
);
