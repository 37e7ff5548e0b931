/** Programs that read dotenv files; each has its own rules. Docker's `--env-file` does not support quotes. */
type Reader = "sh" | "node" | "npm" | "python" | "docker";

/** A way to quote a value, and the programs that read it back unchanged. */
interface QuotingStyle {
	readonly quote: string;
	readonly readers: (value: string) => readonly Reader[];
}

const interpolated = /\$\{/;

const quotingStyles: readonly QuotingStyle[] = [
	{
		quote: "",
		readers(value) {
			if (/[\n#]|^\s|\s$|^['"`]/.test(value)) return [];
			if (/^[\p{L}\p{N}_%+,./:=@^-]*$/u.test(value)) return ["sh", "node", "npm", "python", "docker"];
			return interpolated.test(value) ? ["node", "npm", "docker"] : ["node", "npm", "python", "docker"];
		},
	},
	{
		quote: "'",
		readers(value) {
			if (value.includes("'")) return [];
			// python-dotenv treats \\ and \' as escapes, and replaces ${NAME} in all kinds of quotes.
			const forPython = !/\\\\|\\$/.test(value) && !interpolated.test(value);
			return forPython ? ["sh", "node", "npm", "python"] : ["sh", "node", "npm"];
		},
	},
	{
		quote: '"',
		readers(value) {
			if (/["\\]/.test(value)) return [];
			if (!/[$`]/.test(value)) return ["sh", "node", "npm", "python"];
			return interpolated.test(value) ? ["node", "npm"] : ["node", "npm", "python"];
		},
	},
	{ quote: "`", readers: (value) => (value.includes("`") ? [] : ["node", "npm"]) },
];

/**
 * The sets of programs that a quoting style should support, best first. Docker is dropped first, because it has its own
 * output format.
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
export function dotenvLine(name: string, value: string): string | undefined {
	for (const required of preferences) {
		const style = quotingStyles.find(({ readers }) => {
			const supported = readers(value);
			return required.every((reader) => supported.includes(reader));
		});
		if (style !== undefined) return `${name}=${style.quote}${value}${style.quote}`;
	}
	return undefined;
}
