import { becomeReaper } from "../lib/process/process-one.ts";
import { runProgram } from "./program.ts";

// As process 1 of a container, run under a shell that reaps zombies. In a terminal, Ctrl-C reaches disco-env directly,
// so the shell must not forward SIGINT as well: a second SIGINT would kill the command.
becomeReaper("disco-env", { forwardsInterrupt: false });
void runProgram(process.argv.slice(2)).then((code) => process.exit(code));
