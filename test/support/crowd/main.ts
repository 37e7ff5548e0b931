// The crowd as a program, which program.ts starts. Its argument is the options as JSON. It prints a line when the crowd
// has arrived, and a report after each command on its input. It stops when its input ends.
import { createInterface } from "node:readline";
import { startCrowd } from "./index.ts";

export type Command =
	| { readonly name: "report" | "revisit" }
	| { readonly name: "stop"; readonly killed: readonly string[] };

const crowd = await startCrowd(JSON.parse(process.argv.at(-1) ?? ""));
console.log(JSON.stringify(crowd.report()));

for await (const line of createInterface({ input: process.stdin })) {
	const command = JSON.parse(line) as Command;
	if (command.name === "revisit") await crowd.revisit();
	if (command.name === "stop") await crowd.stop(command.killed);
	console.log(JSON.stringify(crowd.report()));
}
await crowd.stop();
