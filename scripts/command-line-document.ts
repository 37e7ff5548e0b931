/**
 * Writes docs/reference/command-line.md from the help texts of the four programs.
 *
 *   node --import ./test/support/load-typescript.mjs scripts/command-line-document.ts [--check]
 *
 * With --check, it only fails if the document is not up to date (npm run lint).
 */

import { readFileSync, writeFileSync } from "node:fs";
import { balancerCommand } from "../balancer/command.ts";
import { templateFunctions } from "../balancer/proxy/template-functions.ts";
import { runCommandLine } from "../cli/command-line.ts";
import { routes } from "../cli/commands/routes.ts";
import { usage as envHelp } from "../envconsul/config/command-line.ts";
import { helpWidthMax } from "../lib/options/flags.ts";
import { helpText as registratorHelp } from "../registrator/options.ts";
import { slugify } from "../site/markdown.ts";
import { helpText as templateHelp } from "../template/config/flags.ts";
import { statusCommand } from "../template/report/status-command.ts";
import { testCommand } from "../template/spec/index.ts";

const document = "docs/reference/command-line.md";
const marker = "<!-- What follows is written by scripts/command-line-document.ts. -->";

type Print = (text: string) => void;

async function captureOutput(run: (print: Print) => Promise<number>): Promise<string> {
	let text = "";
	const exitCode = await run((part) => {
		text += part;
	});
	if (exitCode !== 0) throw new Error(`a help command exited with ${exitCode}: ${text}`);
	return text;
}

const unexpected = () => Promise.reject(new Error("a help command must only print"));

/** Returns the help of a command of `disco`, for a wide terminal. */
const discoHelp = (args: readonly string[]) =>
	captureOutput((print) =>
		runCommandLine(args, {
			stdout: (text) => print(text.toString()),
			stderr: print,
			stdin: unexpected,
			env: {},
			columns: helpWidthMax,
		}),
	);

const anchor = (title: string) => `#${title.replaceAll(" ", "-")}`;
const block = (language: string, lines: readonly string[]) => `\`\`\`${language}\n${lines.join("\n")}\n\`\`\``;

/** Marks options and addresses as code, and escapes what Markdown would interpret in the other words. */
function prose(text: string): string {
	return text
		.split(/((?<=^|[ (])(?:-[a-z][\w-]*(?:=\w+)?|\w[\w()]*:\/\/[^\s;]*[\w/]|\$?[A-Z]+_[A-Z_]*(?:<\w+>\w*)?))/)
		.map((part, at) => (at % 2 === 1 ? `\`${part}\`` : part.replaceAll(/[<*\\]|(?<![^\W_]_*)_/g, "\\$&")))
		.join("");
}

interface Option {
	/** The flag with its placeholder, such as `-token <token>`. */
	readonly name: string;
	readonly usage: string;
}

function parseOptions(text: string): Option[] {
	// A description continues on the lines that are indented further.
	const options = text.matchAll(/^ {2}(-\S+(?: <.*?>)?)\s+(\S.*(?:\n {4,}\S.*)*)$/gm);
	return [...options].map(([, name = "", usage = ""]) => ({ name, usage: usage.replaceAll(/\n +/g, " ") }));
}

function optionList(options: readonly Option[]): string {
	return options.map(({ name, usage }) => `- \`${name}\`: ${prose(usage)}`).join("\n");
}

/** Dozens of commands have these options, so the page describes them once. `acl policy list` has all four. */
const listedShared = parseOptions(await discoHelp(["acl", "policy", "list", "-h"])).filter(({ name }) =>
	/^-(datacenter|stale|format|meta)\b/.test(name),
);

/** Commands that write have their own wording for `-datacenter`. */
const sharedOptions = [
	...listedShared,
	...parseOptions(await discoHelp(["kv", "edit", "-h"])).filter(({ name }) => name.startsWith("-datacenter ")),
];

const includes = (options: readonly Option[], option: Option) =>
	options.some(({ name, usage }) => name === option.name && usage === option.usage);

const flagName = ({ name }: Option) => `\`${name.split(" ")[0]}\``;

/** Matches a line of a list of commands, with the name and the summary. */
const commandLine = /^ {2}([a-z][\w-]*) {2,}(\S.*)$/gm;

function commandList(parent: string, summaries: readonly (readonly [string, string])[]): string {
	return summaries
		.map(([name, summary]) => `- [\`${name}\`](${anchor(`${parent} ${name}`)}): ${prose(summary)}`)
		.join("\n");
}

const parseCommands = (help: string) =>
	[...help.matchAll(commandLine)].map(([, name = "", summary = ""]) => [name, summary] as const);

/** The options that each section so far has described, by the section's title. */
const describedOptions = new Map<string, readonly Option[]>();

/** The commands that have the options for the connection to an agent. */
const withConnection = new Set<string>();

/** The commands of `disco` without subcommands that lack those options. */
const withoutConnection: string[] = [];

/** With fewer common options, a link to another command is not worth the reader's jump. */
const repeatedMin = 3;

/** Returns the earlier section that describes the most of these options, and those options. */
function findRepeated(options: readonly Option[]) {
	const overlaps = [...describedOptions].map(([title, described]) => ({
		title,
		options: options.filter((option) => includes(described, option)),
	}));
	return overlaps
		.sort((a, b) => b.options.length - a.options.length)
		.find((each) => each.options.length >= repeatedMin);
}

/** Maps the options that a page of keys names to their entries. `parts` matches the headings of one program's keys. */
function readKeyLinks(page: string, parts: RegExp): Map<string, string> {
	const links = new Map<string, string>();
	let headings: string[] = [];

	for (const line of readFileSync(`docs/reference/${page}`, "utf8").split("\n")) {
		const [, level, title] = /^#(#+) (.+)/.exec(line) ?? [];
		if (level !== undefined && title !== undefined) headings = [...headings.slice(0, level.length - 1), title];
		if (!line.startsWith("Type: ") || !parts.test(headings.join("/"))) continue;

		const flags = line.split(/Options?: /)[1]?.match(/`-[\w-]+`/g) ?? [];
		for (const flag of flags) links.set(flag, `${page}#${slugify(headings.at(-1) ?? "")}`);
	}
	return links;
}

// The section of `cluster init` refers to the agent's for these options, so they are described there.
const agentLinks = readKeyLinks("agent-keys.md", /./);
for (const option of parseOptions(await discoHelp(["cluster", "init", "-h"]))) agentLinks.delete(flagName(option));

const keyLinks = new Map([
	["disco agent", agentLinks],
	["disco-template", readKeyLinks("tool-keys.md", /^(Both programs|disco-template(?!\/Routes))/)],
	["disco-template balancer", readKeyLinks("tool-keys.md", /^disco-template\/Routes/)],
	["disco-env", readKeyLinks("tool-keys.md", /^(Both programs|disco-env\/(Names|Files))/)],
]);

/** Matches help that applies only to the command line, so that the entry of a key cannot replace it. */
const commandLineOnly = /can be repeated|preceding|other users|arguments after/i;

/** Describes a group of options. A less common option that only sets a configuration key links to that key instead. */
function optionGroup(command: string, group: string, options: readonly Option[]): string {
	const links = group === "Common options" ? undefined : keyLinks.get(command);
	const linked = options.filter((option) => links?.has(flagName(option)) && !commandLineOnly.test(option.usage));
	const described = options.filter((option) => !linked.includes(option));
	const names = linked.map((option) => `[${flagName(option)}](${links?.get(flagName(option))})`).join(", ");

	if (described.length === 0) return `${group}: ${names}.`;
	const list = `${optionList(described)}${linked.length === 0 ? "" : `\n- ${names}`}`;
	return group === "Options" ? list : `${group}:\n\n${list}`;
}

/** Converts a paragraph of a help text to Markdown, without the options that are described elsewhere. */
function paragraph(command: string, text: string, omitted: readonly Option[]): string {
	// The heading and the list of subcommands already say this.
	const obvious = [command, `Usage: ${command} [options]`, `Usage: ${command} COMMAND [options] [arguments]`];
	if (obvious.includes(text.trim())) return "";

	const lines = text.split("\n");
	if (text.startsWith("Usage: "))
		return block(
			"text",
			lines.map((line) => line.slice("Usage: ".length).replace(" [options]", "")),
		);

	const options = /^(?:(Options|[\w ]+ options):\n)? {2}-/.exec(text);
	if (options !== null) {
		const own = parseOptions(text).filter((option) => !includes(omitted, option));
		return own.length === 0 ? "" : optionGroup(command, options[1] ?? "Options", own);
	}

	const [first = "", ...rest] = lines;
	const unindented = (some: readonly string[]) => some.map((line) => line.slice(2));
	if (/^\S.*:\n {2}/.test(text)) return `${first}\n\n${block("text", unindented(rest))}`;
	if (/^ {2}[^A-Z]/.test(text) || /^ {2}[A-Z_]+=/.test(text)) {
		// An example without options and arguments only repeats the heading.
		const examples = unindented(lines).filter((line) => line !== command);
		return examples.length === 0 ? "" : block("bash", examples);
	}

	return prose(lines.map((line) => line.trim()).join(" "));
}

function section(heading: string, help: string): string {
	const command = heading.replace(/^#+ /, "");
	// The options of a command of `disco` are few enough, or link to their keys, to stay in one list.
	const merged = command.startsWith("disco ")
		? help.replace("Common options:\n", "").replace("\nOther options:\n", "")
		: help;
	const paragraphs = merged.trim().split(/\n\n+/);
	const own = paragraphs.filter((text) => !text.startsWith("Options for the connection"));

	const options = parseOptions(own.join("\n"));
	const repeated = findRepeated(options);
	const omitted = [...sharedOptions, ...(repeated?.options ?? [])];
	describedOptions.set(
		command,
		options.filter((option) => !includes(omitted, option)),
	);

	const repeatedLine =
		repeated === undefined
			? ""
			: `Options as for [\`${repeated.title}\`](${anchor(repeated.title)}): ${repeated.options.map(flagName).join(", ")}.`;

	const shared = options.filter((option) => includes(sharedOptions, option)).map(flagName);
	if (own.length < paragraphs.length) withConnection.add(command);
	const sharedLine = shared.length === 0 ? "" : `[Shared options](#shared-options): ${shared.join(", ")}.`;

	return [heading, ...own.map((text) => paragraph(command, text, omitted)), repeatedLine, sharedLine]
		.filter((part) => part !== "")
		.join("\n\n");
}

/** Returns the sections of a command of `disco` and of all its subcommands. */
async function discoSections(words: readonly string[]): Promise<string[]> {
	const title = ["disco", ...words].join(" ");
	const help = await discoHelp([...words, "-h"]);
	// The help of `disco routes` names its subcommands in a sentence, not in a list.
	const subcommands =
		title === "disco routes" ? Object.keys(routes.commands ?? {}) : parseCommands(help).map(([name]) => name);
	const heading = `${words.length === 1 ? "###" : "####"} ${title}`;
	const own = section(heading, help.replaceAll(commandLine, "").replace(/:(?=\n\n\n)/, "."));
	if (subcommands.length === 0 && !withConnection.has(title)) withoutConnection.push(title);

	const links = subcommands.map((name) => `[\`${name}\`](${anchor(`${title} ${name}`)})`);

	return [
		links.length === 0 ? own : `${own}\n\nSubcommands: ${links.join(", ")}.`,
		...(await sectionsBelow(words, subcommands)),
	];
}

/** Handles one command after the other, because a section refers to the options of earlier ones. */
async function sectionsBelow(words: readonly string[], names: readonly string[]): Promise<string[]> {
	const below: string[] = [];
	for (const name of names) below.push(...(await discoSections([...words, name])));
	return below;
}

const topLevel = parseCommands(await discoHelp(["help", "-all"])).sort(([a], [b]) => (a < b ? -1 : 1));
const commands = await sectionsBelow(
	[],
	topLevel.map(([name]) => name),
);
const unconnected = withoutConnection.map((title) => `\`${title.replace("disco ", "")}\``).join(", ");
const sections = [
	`## disco\n\n${commandList("disco", topLevel)}`,
	`### Shared options\n\nEach command lists which of these it has.\n\n${optionList(listedShared)}`,
	`All commands have [the options for the connection](#connection-to-the-agent), except ${unconnected}.`,
	...commands,
	section("## disco-registrator", registratorHelp()),
	section("## disco-template", templateHelp()),
	section(
		"### disco-template balancer",
		await captureOutput((print) => balancerCommand(["-h"], { variables: {}, print, render: unexpected })),
	),
	section("### disco-template status", await captureOutput((print) => statusCommand(["-h"], print))),
	section("### disco-template test", await captureOutput((print) => testCommand(["-h"], print, templateFunctions))),
	section("## disco-env", envHelp()),
];

const written = readFileSync(document, "utf8");
const [manual = ""] = written.split(marker);
const complete = `${manual}${[marker, ...sections].join("\n\n")}\n`;
if (process.argv.includes("--check")) {
	if (written !== complete) {
		console.error(
			`${document} is not up to date; run node --import ./test/support/load-typescript.mjs scripts/command-line-document.ts`,
		);
		process.exitCode = 1;
	}
} else {
	writeFileSync(document, complete);
}
