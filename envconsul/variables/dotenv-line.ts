/**
 * Programs that read dotenv files, each with its own quoting rules: POSIX shells, `node --env-file`, npm's dotenv
 * package, python-dotenv, and `docker run --env-file`, which does not support quotes at all.
 */
type Reader = "sh" | "node" | "npm" | "python" | "docker";

/** A way to quote a value. */
interface QuotingStyle {
	/** The quote character, or an empty string for no quotes. */
	readonly quote: string;
	/** Returns the programs that read `value` back unchanged if it is quoted this way. */
	readonly readers: (value: string) => readonly Reader[];
}

/** Matches `${`, which python-dotenv treats as the start of a variable reference. */
const interpolationPattern = /\$\{/;

const quotingStyles: readonly QuotingStyle[] = [
	{
		quote: "",
		readers(value) {
			// Line breaks, comments, surrounding whitespace and a leading quote all need quoting.
			if (/[\n#]|^\s|\s$|^['"`]/.test(value)) return [];
			// A shell reads an unquoted value back only if it has no special characters.
			if (/^[\p{L}\p{N}_%+,./:=@^-]*$/u.test(value)) return ["sh", "node", "npm", "python", "docker"];
			return interpolationPattern.test(value) ? ["node", "npm", "docker"] : ["node", "npm", "python", "docker"];
		},
	},
	{
		quote: "'",
		readers(value) {
			if (value.includes("'")) return [];
			// python-dotenv treats \\ and \' as escapes, and replaces ${NAME} in all kinds of quotes.
			const suitsPython = !/\\\\|\\$/.test(value) && !interpolationPattern.test(value);
			return suitsPython ? ["sh", "node", "npm", "python"] : ["sh", "node", "npm"];
		},
	},
	{
		quote: '"',
		readers(value) {
			if (/["\\]/.test(value)) return [];
			// Shells expand $ and backquotes inside double quotes.
			if (!/[$`]/.test(value)) return ["sh", "node", "npm", "python"];
			return interpolationPattern.test(value) ? ["node", "npm"] : ["node", "npm", "python"];
		},
	},
	{ quote: "`", readers: (value) => (value.includes("`") ? [] : ["node", "npm"]) },
];

/**
 * The sets of programs that a quoting style should support, best first. Docker is the first to be given up, because its
 * users can choose the `docker` format instead.
 */
const preferences: readonly (readonly Reader[])[] = [
	["sh", "node", "npm", "python", "docker"],
	["sh", "node", "npm", "python"],
	["sh", "node", "npm"],
	["node", "npm", "python"],
	["node", "npm"],
];

/**
 * Returns `NAME=VALUE`, quoted so that as many programs as possible read the value back unchanged. Returns undefined if
 * no quoting style works with both npm's dotenv and Node.
 */
export function formatDotenvLine(name: string, value: string): string | undefined {
	const supported = quotingStyles.map(({ readers }) => readers(value));
	for (const required of preferences) {
		const style = quotingStyles.find((_, at) => required.every((reader) => supported[at]?.includes(reader)));
		if (style !== undefined) return `${name}=${style.quote}${value}${style.quote}`;
	}
	return undefined;
}
