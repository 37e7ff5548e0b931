import { mayRunServer, sizeHeap } from "../lib/start/heap.ts";
import { runCommandLine } from "./commands/index.ts";
import { titleWithoutSecrets } from "./commands/process-title.ts";

if (mayRunServer(process.argv.slice(2))) sizeHeap();

const title = titleWithoutSecrets(process.argv);
if (title !== undefined) process.title = title;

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
