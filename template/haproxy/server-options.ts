import { crc32 } from "../../lib/checksum/index.ts";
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
	/** The reason why a server with these options must be in the file, instead of being added at run time. */
	readonly slotsReason: string | undefined;
}

/** Placeholder for the server's name, as in `cookie {name}`. */
const namePlaceholder = "{name}";

/** The option that gives a server the same number in every process, on every machine. */
export const stableIdOption = "id {id}";

/** Derives a server's number from its name. HAProxy's hash ring uses only 20 bits of it. */
export function serverId(name: string): number {
	return 1 + (crc32(Buffer.from(name)) % (2 ** 20 - 1));
}

function fillPlaceholders(text: string, server: string): string {
	return text.replaceAll(namePlaceholder, server).replace("{id}", () => String(serverId(server)));
}

/**
 * The options that are known to work alike in an added server. Many others do not. For example, its checks ignore `ssl`
 * and `send-proxy`, and HAProxy 2.6 gives it no defaults for `observe`.
 */
const addableFlags = ["check", "agent-check"];
const addableSettings = /^(?:(?:fast|down)?inter|rise|fall|port|slowstart|cookie|(?:agent|pool)-.*)$/;

function findFileOnlyOption(words: readonly string[]): string | undefined {
	for (let at = 0; at < words.length; at++) {
		const word = words[at] ?? "";
		if (addableFlags.includes(word)) continue;
		if (!addableSettings.test(word)) return word;
		// Skip the setting's value.
		at++;
	}
	return undefined;
}

/**
 * Parses options. `text` has the syntax of HAProxy's configuration file: quotes, backslashes, variables in double
 * quotes.
 */
export function parseServerOptions(text: string): ServerOptions {
	const { words, problem } = splitConfigWords(text);
	const hasUnsendableWord = words.some((word) => word === "" || lineBreakOrNul.test(word));
	const notOnSocket = problem ?? (hasUnsendableWord ? "it contains an empty word or a line break" : undefined);
	const fileOnlyOption = findFileOnlyOption(words);
	const obstacle = notOnSocket ?? (fileOnlyOption && `"${fileOnlyOption}" may work differently there`);

	return {
		checked: words.includes("check"),
		agentChecked: words.includes("agent-check"),
		fileText: (server) => fillPlaceholders(text, server),
		socketText: (server) =>
			notOnSocket === undefined
				? words.map((word) => escapeSocketWord(fillPlaceholders(word, server))).join(" ")
				: undefined,
		notOnSocket,
		slotsReason: obstacle && `server_line cannot be sent to a running HAProxy: ${obstacle}`,
	};
}

const whitespace = /\s/;
const lineBreakOrNul = /[\n\r\0]/;
const leadingHexByte = /^[0-9a-f]{2}/i;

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
export function splitConfigWords(text: string): { readonly words: readonly string[]; readonly problem?: string } {
	const words: string[] = [];
	let word: string | undefined;
	// This holds the quote character while we are inside quotes, and is empty otherwise.
	let openQuote = "";

	for (let at = 0; at < text.length; at++) {
		const character = text[at] ?? "";
		const isQuoted = openQuote !== "";

		if (!isQuoted && (character === "'" || character === '"')) {
			openQuote = character;
			// Quotes start a word even if nothing is between them.
			word ??= "";
		} else if (isQuoted && character === openQuote) {
			openQuote = "";
		} else if (character === "\\" && openQuote !== "'") {
			const sequence = readEscapeSequence(text, at, openQuote === '"');
			if (sequence === undefined) return { words, problem: "\\x must be followed by two hexadecimal digits" };
			word = (word ?? "") + sequence.value;
			at += sequence.length - 1;
		} else if (character === "$" && openQuote === '"') {
			return {
				words,
				problem: "it uses an environment variable, which HAProxy expands only in its configuration file",
			};
		} else if (!isQuoted && whitespace.test(character)) {
			if (word !== undefined) words.push(word);
			word = undefined;
		} else word = (word ?? "") + character;
	}

	if (openQuote !== "") return { words, problem: `a closing ${openQuote} is missing` };
	return { words: word === undefined ? words : [...words, word] };
}

/**
 * Reads the escape sequence whose backslash is at index `at`. Returns the character that it stands for and the length
 * of the sequence, including the backslash. Returns undefined if `\x` is not followed by two hexadecimal digits.
 */
function readEscapeSequence(
	text: string,
	at: number,
	isInDoubleQuotes: boolean,
): { readonly value: string; readonly length: number } | undefined {
	const next = text[at + 1] ?? "";

	if (next === "x") {
		const hexDigits = leadingHexByte.exec(text.slice(at + 2))?.[0];
		if (hexDigits === undefined) return undefined;
		return { value: String.fromCharCode(Number.parseInt(hexDigits, 16)), length: 4 };
	}

	if (Object.hasOwn(escapes, next)) return { value: escapes[next] ?? next, length: 2 };
	if (next === "$" && isInDoubleQuotes) return { value: "$", length: 2 };

	// Before any other character, the backslash stands for itself.
	return { value: "\\", length: 1 };
}
