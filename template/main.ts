import { becomeReaper } from "../lib/process/process-one.ts";
import { runProgram } from "./program/program.ts";

// Subcommands such as `balancer` leave no orphan processes, so they need no reaper. A second SIGINT does not speed up
// shutdown.
if (process.argv[2]?.startsWith("-") === true) becomeReaper("disco-template", { repeatsInterrupt: true });

// When `runProgram` resolves, all work is done. An idle keep-alive connection must not keep the process running.
void runProgram(process.argv.slice(2)).then((code) => process.exit(code));
