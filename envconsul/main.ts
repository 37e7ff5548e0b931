import { becomeReaper } from "../lib/process/process-one.ts";
import { asksToReplace } from "./config/command-line.ts";
import { runProgram } from "./program.ts";

// The reader of the log may exit, or its disk may be full. Nothing can be reported then, and the work must continue.
process.stderr.on("error", () => {});

// As process 1 of a container, run under a shell that reaps zombies. In a terminal, Ctrl-C reaches disco-env directly,
// so the shell must not forward SIGINT as well: a second SIGINT would kill the command.
// With -replace, the command itself is to be process 1.
const args = process.argv.slice(2);
if (process.pid !== 1 || !asksToReplace(args)) becomeReaper("disco-env", { forwardsInterrupt: false });
void runProgram(args).then((code) => process.exit(code));
