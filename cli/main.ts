import { becomeReaper } from "../lib/process/process-one.ts";
import { mayRunServer, sizeHeap } from "../lib/start/heap.ts";
import { runCommandLine } from "./command-line.ts";
import { titleWithoutSecrets } from "./process-title.ts";

if (mayRunServer(process.argv.slice(2))) sizeHeap();

const title = titleWithoutSecrets(process.argv);
if (title !== undefined) process.title = title;

// The children of these commands can leave orphans, so PID 1 must reap them. The reaper is skipped if the command line
// contains secrets, because it is a shell whose arguments would expose them.
const runsChildren = ["lock", "watch", "dev"].includes(process.argv[2] ?? "");
if (runsChildren && title === undefined) becomeReaper("disco", { repeatsInterrupt: true });

runCommandLine(process.argv.slice(2)).then(
	(exitCode) => {
		process.exitCode = exitCode;
	},
	(error: unknown) => {
		// This is a bug, so print the stack trace for the report.
		console.error(error);
		process.exitCode = 70;
	},
);
