import { DiscoError } from "../lib/errors.ts";
import { groupedFlagsHelp } from "../lib/options/flag-groups.ts";
import { type FlagSpecs, flagsHelp, helpWidthMax, type ParsedFlags, parseFlags } from "../lib/options/flags.ts";
import type { CommandIo } from "../lib/terminal/command-io.ts";
import { outputWidth, wrapText } from "../lib/terminal/wrap.ts";
import { limitMessage } from "../lib/text/limit-message.ts";
import { unknownCommandText } from "../protocol/api/matched-texts.ts";
import { hidePasswords } from "../status/hide-secrets.ts";
import { clientFlags } from "./input/connection-flags.ts";
import { type LiteralArguments, parseCommandLine } from "./input/late-options.ts";
import { messageWithAdvice } from "./output/error-advice.ts";
import { suggestCommand } from "./output/suggest-command.ts";

export type { CommandIo };

/**
 * A command, or a group of commands such as `kv`. Its code is loaded only when it runs, so that short commands do not
 * load the agent.
 */
export interface CommandEntry {
	/** One line for the list of commands. */
	readonly summary: string;
	readonly load: () => Promise<Command>;
	/** Whether the command is omitted from the list of commands. */
	readonly hidden?: boolean;
}

export interface Command {
	/**
	 * Runs the command and returns its exit code. `path` is the command's full name for help texts, such as
	 * `disco kv get`. A thrown `DiscoError` becomes one line on stderr and exit code 1.
	 */
	run(args: readonly string[], io: CommandIo, path: string): Promise<number>;
	/** The command's options, for shell completion. */
	readonly flags?: FlagSpecs;
	/** The command's subcommands, for shell completion. */
	readonly commands?: Readonly<Record<string, CommandEntry>>;
}

/**
 * Creates a command without subcommands. Invalid options print `Error: ...` and exit with 1. `-h` prints the help and
 * exits with 0.
 */
export function simpleCommand<const Specs extends FlagSpecs>(definition: {
	/** The words after the command's name, for example `[options] KEY [VALUE]`. */
	readonly usage: string;
	/** A description of one or two sentences. */
	readonly about: string;
	/** Example command lines for the help. */
	readonly examples?: readonly string[];
	readonly flags: Specs;
	/** The options that the help lists first. Only a command with many options needs this. */
	readonly common?: readonly (keyof NoInfer<Specs> & string)[];
	/**
	 * Decides when words that begin with a dash are arguments rather than options, as in `kv put key -5`. Set it if an
	 * argument other than the first may begin with a dash.
	 */
	readonly literal?: LiteralArguments;
	readonly run: (parsed: ParsedFlags<Specs>, io: CommandIo) => Promise<number>;
}): Command {
	return {
		flags: definition.flags,
		async run(args, io, path) {
			// Consul accepts options only before the arguments. By default, disco also accepts them afterwards.
			const parsed = isCompatible(io)
				? parseFlags(args, definition.flags)
				: parseCommandLine(args, definition, (text) => io.stderr(`Warning: ${text}\n`));
			if (parsed.help) {
				io.stdout(helpText(`${path} ${definition.usage}`, definition, outputWidth(io)));
				return 0;
			}

			return definition.run(parsed, io);
		},
	};
}

interface HelpContent {
	readonly about: string;
	readonly examples?: readonly string[];
	readonly flags: FlagSpecs;
	readonly common?: readonly string[];
}

/** Returns usage, description, examples and options, in lines that fit the terminal. */
export function helpText(
	usage: string,
	{ about, examples = [], flags, common = [] }: HelpContent,
	terminalWidth: number,
): string {
	const width = Math.min(terminalWidth, helpWidthMax);

	// Join the lines of each paragraph, so that they can be wrapped again. Indented paragraphs are examples and stay as
	// they are.
	const paragraphs = about
		.split("\n\n")
		.map((text) => (text.startsWith("  ") ? `${text}\n` : wrapText(text.replaceAll("\n", " "), { indent: "", width })));

	return [
		`Usage: ${usage.trim()}\n`,
		...paragraphs,
		...(examples.length === 0 ? [] : [examples.map((line) => `  ${line}\n`).join("")]),
		...optionGroups(flags, common, width),
	].join("\n");
}

const connectionFlags: FlagSpecs = clientFlags;

/**
 * Returns the option sections of the help: first the command's specific options, beginning with the `common` ones, then
 * the connection options that nearly every command has.
 */
function optionGroups(flags: FlagSpecs, common: readonly string[], width: number): readonly string[] {
	const entries = Object.entries(flags);
	const isConnectionFlag = ([name, spec]: (typeof entries)[number]) => connectionFlags[name] === spec;
	const specificFlags = entries.filter((entry) => !isConnectionFlag(entry));
	const sharedFlags = entries.filter(isConnectionFlag);

	const specific: FlagSpecs = Object.fromEntries(specificFlags);
	const specificText =
		common.length === 0 ? flagsHelp(specific, width) : groupedFlagsHelp(specific, { "Common options": common }, width);

	return [
		...(specificFlags.length === 0 ? [] : [`${specificText}\n`]),
		...(sharedFlags.length === 0
			? []
			: [`Options for the connection to the agent:\n${flagsHelp(Object.fromEntries(sharedFlags), width)}\n`]),
	];
}

/**
 * Creates a group of commands, in which the first argument selects the subcommand. Without an argument, the group lists
 * its subcommands and exits with 1.
 */
export function commandGroup(about: string, commands: Readonly<Record<string, CommandEntry>>): Command {
	return {
		commands,
		async run(args, io, path) {
			const [name, ...rest] = args;
			// `disco kv help get` is `disco kv get -h`.
			if (name === "help" && rest.length > 0) return this.run([...rest, "-h"], io, path);

			const entry = name !== undefined && Object.hasOwn(commands, name) ? commands[name] : undefined;
			if (entry !== undefined) return (await entry.load()).run(rest, io, `${path} ${name}`);

			const help = `Usage: ${path} COMMAND [options] [arguments]\n\n${about}\n\n${commandList(commands)}\n`;
			if (name !== undefined && isHelp(name)) {
				io.stdout(help);
				return 0;
			}

			if (name === undefined) io.stderr(help);
			else
				io.stderr(
					mistypedCommandError(path, name, commands) ?? `Error: ${unknownCommandText} "${path} ${name}"\n\n${help}`,
				);
			return 1;
		},
	};
}

/** Returns whether a word that was given instead of a command is a request for help. */
export function isHelp(word: string): boolean {
	return ["-h", "-help", "--help", "help"].includes(word);
}

/**
 * Returns an error line that suggests a correction for a mistyped command, or undefined if no command has a similar
 * name.
 */
export function mistypedCommandError(
	path: string,
	name: string,
	commands: Readonly<Record<string, CommandEntry>>,
): string | undefined {
	const visibleNames = Object.entries(commands).flatMap(([each, { hidden }]) => (hidden === true ? [] : [each]));
	const suggestion = suggestCommand(path, name, visibleNames);
	const typed = path === "disco" ? name : `${path} ${name}`;
	if (suggestion === undefined) return undefined;

	const helpCommand = path === "disco" ? "disco help -all" : `${path} -h`;
	const sentence = suggestion.endsWith("?") ? suggestion : `${suggestion}.`;
	return `Error: ${unknownCommandText} "${typed}"; ${sentence} Run ${helpCommand} to list all commands\n`;
}

/** Returns names and summaries in two columns. */
export function commandList(commands: Readonly<Record<string, CommandEntry>>): string {
	const visible = Object.entries(commands).filter(([, { hidden }]) => hidden !== true);
	const width = Math.max(...visible.map(([name]) => name.length));
	return visible.map(([name, { summary }]) => `  ${name.padEnd(width + 2)}${summary}`).join("\n");
}

/** Fails with `ARGUMENT_INVALID` unless there are `min` to `max` arguments. `expected` describes them in the error. */
export function requireArguments(rest: readonly string[], min: number, max: number, expected: string): void {
	if (rest.length > max) {
		const hint = rest[max]?.startsWith("-") === true ? " (options come before the arguments)" : "";
		throw new DiscoError("ARGUMENT_INVALID", `too many arguments: "${rest[max]}"; expected ${expected}${hint}`);
	}
	if (rest.length < min) throw new DiscoError("ARGUMENT_INVALID", `an argument is missing; expected ${expected}`);
}

/** Returns whether `DISCO_COMPAT` requests Consul's behaviour where disco's default differs. */
export function isCompatible({ env }: Pick<CommandIo, "env">): boolean {
	return env["DISCO_COMPAT"] === "1";
}

/** Formats an error as the line that a failing command prints on stderr, with any advice added and passwords hidden. */
export function errorLine(error: unknown): string {
	return `Error: ${limitMessage(hidePasswords(messageWithAdvice(error)))}\n`;
}
