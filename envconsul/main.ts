import { becomeReaper } from "../lib/process/process-one.ts";
import { runProgram } from "./program.ts";

// A second SIGINT kills the command, so Ctrl-C must arrive only once.
becomeReaper("disco-env", { repeatsInterrupt: false });
void runProgram(process.argv.slice(2)).then((code) => process.exit(code));
