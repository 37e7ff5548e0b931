import { setFlagsFromString } from "node:v8";
import { safeExitFlags } from "../lib/start/exit-flags.ts";
import { main } from "./program.ts";

// By default, V8 doubles its heap before it collects the garbage from a burst of events, and its optimizing compilers
// keep about 20 MB. Without them, a burst takes up to a third more CPU time.
const memoryFlags = ["--optimize-for-size", "--semi-space-growth-factor=1", "--no-maglev", "--no-opt"];
for (const flag of [...memoryFlags, ...safeExitFlags]) setFlagsFromString(flag);

/** How long to wait at exit for Docker calls that are still pending. */
const exitWaitMsMax = 500;

// Ignore errors on stderr. The program that reads our log may exit (EPIPE), but the registry must still be kept up to
// date.
process.stderr.on("error", () => {});

const shutdown = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => shutdown.abort());

void main(process.argv.slice(2), process.env, shutdown.signal).then((exitCode) => {
	process.exitCode = exitCode;
	setTimeout(() => process.exit(), exitWaitMsMax).unref();
});
