/**
 * A program to run: either a string, which is run by a shell if it contains spaces, or an argument list, which is
 * executed directly.
 */
export type Command = { readonly text: string } | { readonly argv: readonly string[] };

/** How to start a command: with or without a shell. */
export interface Invocation {
	readonly file: string;
	readonly args: readonly string[];
	/** Whether it runs with `sh -c`, in a separate process group so that the whole group can be stopped. */
	readonly shell: boolean;
	/** The first program that the command starts, or empty if the command line does not begin with a plain word. */
	readonly program: string;
	/** The command as it appears in messages, without its arguments and variables, which can be secret. */
	readonly displayText: string;
}

/**
 * Captures the program name in a command line, skipping any leading `exec` and assignments such as `PASSWORD='a b'`.
 */
const firstProgramPattern = /^(?:exec\s+|\w+=(?:'[^']*'|"[^"\\`(]*"|[^\s'"\\`(])*\s+)*([\w./+-]+)(?=[\s;&|]|$)/;

/**
 * Determines how to start a command. A string with spaces is run by a shell; a single word or a list is executed
 * directly.
 */
export function toInvocation(command: Command): Invocation {
	if ("argv" in command) {
		const [file = "", ...args] = command.argv;
		return { file, args, shell: false, program: file, displayText: args.length === 0 ? file : `${file} ...` };
	}

	const text = command.text.trim();
	if (!/\s/.test(text)) return { file: text, args: [], shell: false, program: text, displayText: text };

	const program = firstProgramPattern.exec(text)?.[1] ?? "";
	return { file: "sh", args: ["-c", command.text], shell: true, program, displayText: `${program || "sh"} ...` };
}
