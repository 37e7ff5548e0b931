import { expect, it } from "vitest";
import { helpText as balancerHelp } from "../balancer/command.ts";
import { templateFunctions } from "../balancer/proxy/template-functions.ts";
import { usage as envHelp } from "../envconsul/config/command-line.ts";
import { helpText as registratorHelp } from "../registrator/options.ts";
import { helpText as templateHelp } from "../template/config/flags.ts";
import { statusCommand } from "../template/report/status-command.ts";
import { testCommand } from "../template/spec/index.ts";
import type { CommandEntry } from "./command.ts";
import { commands, runCommandLine } from "./command-line.ts";

async function capture(run: (print: (text: string | Uint8Array) => void) => Promise<number>): Promise<string> {
	let text = "";
	const exitCode = await run((part) => {
		text += part.toString();
	});
	expect(exitCode, text).toBe(0);
	return text;
}

/** Returns what `disco` prints on a very wide terminal. */
const discoHelp = (args: readonly string[]) =>
	capture((print) =>
		runCommandLine(args, { stdout: print, stderr: print, stdin: async () => Buffer.alloc(0), env: {}, columns: 300 }),
	);

/** Returns the words of each command and of all its subcommands. */
async function listCommands(entries: Readonly<Record<string, CommandEntry>>, parent: readonly string[] = []) {
	const found: (readonly string[])[] = [];
	for (const [name, entry] of Object.entries(entries)) {
		// Other programs call the hidden commands, so they need no help.
		if (entry.hidden === true) continue;
		const words = [...parent, name];
		found.push(words, ...(await listCommands((await entry.load()).commands ?? {}, words)));
	}
	return found;
}

const helps = new Map([
	["disco help", await discoHelp(["help"])],
	["disco help -all", await discoHelp(["help", "-all"])],
	["disco-registrator", registratorHelp()],
	["disco-env", envHelp()],
	["disco-template", templateHelp()],
	["disco-template balancer", balancerHelp()],
	["disco-template status", await capture((print) => statusCommand(["-h"], print))],
	["disco-template test", await capture((print) => testCommand(["-h"], print, templateFunctions))],
]);
for (const words of await listCommands(commands))
	helps.set(`disco ${words.join(" ")}`, await discoHelp([...words, "-h"]));

it("finds the subcommands at every depth", () => {
	expect([...helps.keys()]).toEqual(
		expect.arrayContaining(["disco agent", "disco routes add", "disco services register", "disco acl policy create"]),
	);
});

it("every help fits 100 columns", () => {
	const wideLines = [...helps].flatMap(([command, help]) =>
		help.split("\n").flatMap((line) => (line.length > 100 ? `${command}: ${line}` : [])),
	);
	expect(wideLines).toEqual([]);
});

it("every help begins with at most 12 options, which are the common ones if it has more", () => {
	const offenders = [...helps].filter(([, help]) => {
		const [first = "", ...others] = help.split("\n\n").filter((paragraph) => /^ {2}-[a-z]/m.test(paragraph));
		const hasGroups = others.some((paragraph) => !paragraph.startsWith("Options for the connection"));
		const count = first.match(/^ {2}-[a-z]/gm)?.length ?? 0;
		return count > 12 || (hasGroups && !first.startsWith("Common options:"));
	});
	expect(offenders.map(([command]) => command)).toEqual([]);
});
