import { escapeSocketWord } from "./map.ts";

/**
 * The parsed options of a server (`server_line`). They can be formatted for the configuration file or for the Runtime
 * API.
 */
export interface ServerOptions {
	/** Whether the options enable health checks. */
	readonly checked: boolean;
	/**
	 * Whether the options enable agent checks (`agent-check`), which let a program next to the server set its weight and
	 * state.
	 */
	readonly agentChecked: boolean;
	/** Returns the options for HAProxy's configuration file. */
	fileText(server: string): string;
	/**
	 * Returns the options for `add server` on the Runtime API, which does not support quotes; undefined if `notOnSocket`
	 * is set.
	 */
	socketText(server: string): string | undefined;
	/**
	 * The reason why the options cannot be sent to the Runtime API and only work in the file. Undefined if they can be
	 * sent.
	 */
	readonly notOnSocket: string | undefined;
}

/** Placeholder for the server's name, as in `cookie {name}`. */
const namePlaceholder = "{name}";

/**
 * Parses options. `text` has the syntax of HAProxy's configuration file: quotes, backslashes, variables in double
 * quotes.
 */
export function parseServerOptions(text: string): ServerOptions {
	const { words, problem } = splitConfigWords(text);
	const unsendable = words.some((word) => word === "" || /[\n\r\0]/.test(word));
	const notOnSocket = problem ?? (unsendable ? "it contains an empty word or a line break" : undefined);

	return {
		checked: words.includes("check"),
		agentChecked: words.includes("agent-check"),
		fileText: (server) => text.replaceAll(namePlaceholder, server),
		socketText: (server) =>
			notOnSocket === undefined
				? words.map((word) => escapeSocketWord(word.replaceAll(namePlaceholder, server))).join(" ")
				: undefined,
		notOnSocket,
	};
}

const whitespace = /\s/;
/**
 * The escape sequences outside single quotes, keyed by the character after the backslash. Before any other character,
 * the backslash is kept.
 */
const escapes: Readonly<Record<string, string>> = {
	" ": " ",
	"\\": "\\",
	"#": "#",
	"'": "'",
	'"': '"',
	t: "\t",
	n: "\n",
	r: "\r",
};

/**
 * Splits a line into words the way HAProxy splits its configuration file (see the management guide and `parse_line` in
 * HAProxy's source). If the line is invalid or only works in the file, `problem` says why.
 */
function splitConfigWords(text: string): { readonly words: readonly string[]; readonly problem?: string } {
	const words: string[] = [];
	let word: string | undefined;
	// This holds the quote character while we are inside quotes, and is empty otherwise.
	let openQuote = "";

	for (let at = 0; at < text.length; at++) {
		const character = text[at] ?? "";
		const next = text[at + 1] ?? "";

		const togglesQuote = openQuote === "" ? character === "'" || character === '"' : character === openQuote;
		if (togglesQuote) {
			openQuote = openQuote === "" ? character : "";
			word ??= "";
		} else if (character === "\\" && openQuote !== "'") {
			const hex = next === "x" ? /^[0-9a-f]{2}/i.exec(text.slice(at + 2))?.[0] : undefined;
			if (next === "x" && hex === undefined)
				return { words, problem: "\\x must be followed by two hexadecimal digits" };

			const isEscape = Object.hasOwn(escapes, next) || (next === "$" && openQuote === '"');
			const unescaped = hex === undefined ? (escapes[next] ?? next) : String.fromCharCode(Number.parseInt(hex, 16));
			const isKnownSequence = hex !== undefined || isEscape;
			word = (word ?? "") + (isKnownSequence ? unescaped : character);
			if (hex !== undefined) at += 3;
			else if (isEscape) at++;
		} else if (character === "$" && openQuote === '"') {
			return {
				words,
				problem: "it uses an environment variable, which HAProxy expands only in its configuration file",
			};
		} else if (openQuote === "" && whitespace.test(character)) {
			if (word !== undefined) words.push(word);
			word = undefined;
		} else word = (word ?? "") + character;
	}

	if (openQuote !== "") return { words, problem: `a closing ${openQuote} is missing` };
	return { words: word === undefined ? words : [...words, word] };
}
