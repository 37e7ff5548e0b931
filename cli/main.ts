import { becomeReaper } from "../lib/process/process-one.ts";
import { mayRunServer, sizeHeap } from "../lib/start/heap.ts";
import { runCommandLine } from "./command-line.ts";
import { titleWithoutSecrets } from "./process-title.ts";

/** A server keeps its state in memory, so give it a suitable heap limit. This may restart the process. */
if (mayRunServer(process.argv.slice(2))) sizeHeap();

/** Hide secrets in the command line from the process list. `title` is undefined if there are none. */
const title = titleWithoutSecrets(process.argv);
if (title !== undefined) process.title = title;

// The children of these commands can leave orphans, which must be reaped if we are PID 1 of a container. The reaper is
// a shell that shows our arguments in the process list, so it is skipped if they contain secrets.
const runsChildren = ["lock", "watch", "dev"].includes(process.argv[2] ?? "");
if (runsChildren && title === undefined) becomeReaper("disco", { forwardsInterrupt: true });

runCommandLine(process.argv.slice(2)).then(
	(exitCode) => {
		process.exitCode = exitCode;
	},
	(error: unknown) => {
		// Expected errors have already been handled, so this is a bug. Print the stack trace for a bug report, and exit
		// with 70 (EX_SOFTWARE).
		console.error(error);
		process.exitCode = 70;
	},
);
