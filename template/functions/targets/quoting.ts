import { bytesOfText, toWellFormed } from "../../gotmpl/index.ts";
import { jsonString } from "../json.ts";

/**
 * Quotes a string so that the target (the program or format that a rendered file is for) reads back exactly the same
 * string. Throws if the target cannot represent it.
 */
export type Quote = (text: string) => string;

/** Matches characters that some programs treat as the end of a line. */
const lineBreaks = /\r\n|(?!\t)[\p{Cc}\u2028\u2029]/gu;

/**
 * Returns a function that wraps a string in double quotes and puts a backslash before each character that `special`
 * matches. `letters` maps control characters to their escape letters.
 */
function createDoubleQuoter(special: RegExp, letters: Readonly<Record<string, string>> = {}): Quote {
	return (text) => {
		const escaped = text.replaceAll("\0", "").replace(special, (character) => `\\${letters[character] ?? character}`);
		return `"${escaped}"`;
	};
}

/** An nginx variable that expands to a dollar sign. The configuration file must define it. */
const nginxDollar = ["$", "{dollar}"].join("");

/** The second argument of `jsonString`: `<`, `>` and `&` are left as they are. */
const withoutHtmlEscapes = false;

/** Quoting functions by target. Each is tested with the target's own program or parser. */
export const quotes = {
	/** An argument in HAProxy's configuration file. */
	haproxy: createDoubleQuoter(/["\\$\n\r\t]/g, { "\n": "n", "\r": "r", "\t": "t" }),
	/**
	 * An argument in nginx's configuration file. nginx cannot escape a dollar sign, so the file must contain
	 * `geo $dollar { default "$"; }`.
	 */
	nginx: (text) => createDoubleQuoter(/["\\]/g)(text).replaceAll("$", () => nginxDollar),
	/** A value in an INI file: one line without quotes, because most programs would keep the quotes. */
	ini: (text) => requireUtf8(text).replaceAll("\0", "").replace(lineBreaks, " ").trim(),
	yaml: quoteYaml,
	json: (text) => jsonString(text, withoutHtmlEscapes),
	/** A word in a shell command; systemd's `EnvironmentFile` has the same syntax. */
	shell: createDoubleQuoter(/["\\$`]/g),
	/** A value in a systemd unit file, for example after `Environment=`. */
	systemd: (text) =>
		createDoubleQuoter(/["\\\n\r\t]/g, { "\n": "n", "\r": "r", "\t": "t" })(text)
			.replaceAll("%", "%%")
			.replace(/\p{Cc}/gu, (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`),
	dotenv: quoteDotenv,
	/** A value in a Docker Compose env file. */
	compose: (text) => createDoubleQuoter(/["\\$\n\r\t]/g, { "\n": "n", "\r": "r", "\t": "t" })(requireUtf8(text)),
	docker: formatDockerValue,
	/** A label value in the Prometheus text format or in PromQL. */
	prometheus: createDoubleQuoter(/["\\\n]/g, { "\n": "n" }),
	zone: quoteTxtRecord,
} as const satisfies Readonly<Record<string, Quote>>;

export type QuoteTarget = keyof typeof quotes;

/** Returns the quoting function of a target; throws if the target is unknown. */
export function findQuoteFunction(target: string): Quote {
	if (Object.hasOwn(quotes, target)) return quotes[target as QuoteTarget];
	throw new Error(
		`unknown target ${JSON.stringify(target)}; valid targets are ${Object.keys(quotes).sort().join(", ")}`,
	);
}

/**
 * Quotes a string for YAML. YAML supports all of JSON's escapes, but also requires unprintable characters to be
 * escaped.
 */
function quoteYaml(text: string): string {
	return jsonString(text, withoutHtmlEscapes).replace(
		/[\p{Cc}\ufeff\ufffe\uffff]/gu,
		(character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
	);
}

/**
 * Quotes a value for Node's `--env-file` and the dotenv package. Neither supports escapes, so this picks a kind of
 * quote that the value does not contain.
 */
function quoteDotenv(text: string): string {
	const plain = requireUtf8(text).replaceAll("\0", "");
	if (plain.includes("\r")) throw new Error("a value in an env file cannot contain a carriage return");

	if (!plain.includes("'")) return `'${plain}'`;
	// In double quotes, `\n` would be read as a newline.
	if (!/"|\\n/.test(plain)) return `"${plain}"`;
	if (!plain.includes("`")) return `\`${plain}\``;
	throw new Error("a value in an env file cannot contain all three kinds of quotes");
}

/** Writes a value for `docker run --env-file`, which reads the rest of the line unchanged. */
function formatDockerValue(text: string): string {
	if (/[\n\r\0]/.test(text)) throw new Error("a value for docker run --env-file cannot contain line breaks");
	return requireUtf8(text);
}

/**
 * Returns the string unchanged. Throws if it is not valid UTF-8, because one such value makes many programs reject the
 * whole file.
 */
function requireUtf8(text: string): string {
	if (toWellFormed(text) === text) return text;
	throw new Error("the value is not UTF-8 text");
}

/** Formats a value as the strings of a TXT record in a zone file, with at most 255 bytes each. */
function quoteTxtRecord(text: string): string {
	const bytes = bytesOfText(text);
	const strings: string[] = [];

	// An empty value still needs one (empty) string.
	for (let at = 0; at === 0 || at < bytes.length; at += 255) {
		const characters = [...bytes.subarray(at, at + 255)].map((byte) => {
			if (byte < 0x20 || byte > 0x7e) return `\\${String(byte).padStart(3, "0")}`;
			const character = String.fromCharCode(byte);
			return character === '"' || character === "\\" ? `\\${character}` : character;
		});
		strings.push(`"${characters.join("")}"`);
	}

	return strings.join(" ");
}
