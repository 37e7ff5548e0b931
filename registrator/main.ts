import { setFlagsFromString } from "node:v8";
import { safeExitFlags } from "../lib/start/exit-flags.ts";
import { main } from "./program.ts";

// By default V8 doubles its heap before it collects the garbage of many events. With these flags the program needs 70 MB instead
// of 125 for 500 containers (bench/registrator.ts).
for (const flag of ["--optimize-for-size", "--semi-space-growth-factor=1", ...safeExitFlags]) setFlagsFromString(flag);

/** How long the program waits at its end for calls that Docker has not answered yet. */
const endMsMax = 500;

// The program that reads the log can end (EPIPE). The registry must be kept up to date without it.
process.stderr.on("error", () => {});

const end = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => end.abort());
void main(process.argv.slice(2), process.env, end.signal).then((exitCode) => {
	process.exitCode = exitCode;
	setTimeout(() => process.exit(), endMsMax).unref();
});
