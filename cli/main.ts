import { becomeReaper } from "../lib/process/process-one.ts";
import { mayRunServer, sizeHeap } from "../lib/start/heap.ts";
import { runCommandLine } from "./command-line.ts";
import { titleWithoutSecrets } from "./process-title.ts";

if (mayRunServer(process.argv.slice(2))) sizeHeap();

const title = titleWithoutSecrets(process.argv);
if (title !== undefined) process.title = title;

// The children of these commands can leave orphans. The arguments of a shell as process 1 would show the secrets.
const runsChildren = ["lock", "watch", "dev"].includes(process.argv[2] ?? "");
if (runsChildren && title === undefined) becomeReaper("disco", { repeatsInterrupt: true });

runCommandLine(process.argv.slice(2)).then(
	(exitCode) => {
		process.exitCode = exitCode;
	},
	(error: unknown) => {
		// A programmer's error: with its stack, so that it can be reported.
		console.error(error);
		process.exitCode = 70;
	},
);
