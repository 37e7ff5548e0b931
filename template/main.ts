import { balancerPlugin } from "../balancer/plugin.ts";
import { becomeReaper } from "../lib/process/process-one.ts";
import { runProgram } from "./program/program.ts";

// The reader of the log may exit, or its disk may be full. Nothing can be reported then, and the work must continue.
process.stderr.on("error", () => {});

// As PID 1 of a container, the program needs a parent that reaps orphaned processes. This applies only when the first
// argument is a flag, because subcommands such as `balancer` leave no orphans. The reaper may forward a SIGINT that the
// terminal has already delivered, which is harmless because a second SIGINT does not speed up shutdown.
if (process.argv[2]?.startsWith("-") === true) becomeReaper("disco-template", { forwardsInterrupt: true });

// When `runProgram` resolves, all work is done. Exit explicitly, because an idle keep-alive connection would keep the
// process running.
void runProgram(process.argv.slice(2), balancerPlugin).then((code) => process.exit(code));
