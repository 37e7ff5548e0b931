import { textOrBytes, type Value, type Variables } from "./environment.ts";
import { formatVariables, type VariableFormat } from "./format.ts";

/** How a format writes one variable. `line` captures the name and the value, and `decode` removes the quoting. */
interface LineSyntax {
	readonly line: RegExp;
	readonly encoding: "utf8" | "latin1";
	readonly decode: (written: string) => Value;
}

const syntaxes: Readonly<Record<Exclude<VariableFormat, "json">, LineSyntax>> = {
	dotenv: {
		line: /(\w+)=('[^']*'|"[^"]*"|`[^`]*`|[^\n]*)\n/gy,
		encoding: "utf8",
		decode: (written) => (/^['"`]/.test(written) ? written.slice(1, -1) : written),
	},
	docker: { line: /([^=\n]+)=([^\n]*)\n/gy, encoding: "utf8", decode: (written) => written },
	systemd: {
		line: /(\w+)="([^"\\]*(?:\\.[^"\\]*)*)"\n/gy,
		encoding: "utf8",
		decode: (written) => written.replace(/\\(.)/g, "$1"),
	},
	// latin1 maps every byte to one character and back, which preserves values that are not UTF-8.
	shell: {
		line: /export (\w+)='([^']*(?:'\\''[^']*)*)'\n/gy,
		encoding: "latin1",
		decode: (written) => textOrBytes(Buffer.from(written.replaceAll("'\\''", "'"), "latin1")),
	},
};

/**
 * Reverses `formatVariables`. Returns undefined unless disco-env would have written exactly this content, because the
 * programs that read a format disagree about everything else.
 */
export function parseVariables(content: Buffer, format: VariableFormat): Variables | undefined {
	if (content.length === 0) return new Map();

	try {
		const variables = format === "json" ? parseJson(content) : parseLines(content, syntaxes[format]);
		return formatVariables(variables, format).equals(content) ? variables : undefined;
	} catch {
		// The content is not JSON, or has a name or value that the format refuses, so disco-env did not write it.
		return undefined;
	}
}

function parseLines(content: Buffer, { line, encoding, decode }: LineSyntax): Variables {
	const matches = [...content.toString(encoding).matchAll(line)];
	return new Map(matches.map(([, name = "", written = ""]) => [name, decode(written)]));
}

function parseJson(content: Buffer): Variables {
	const entries = Object.entries(JSON.parse(content.toString("utf8")) as object);
	return new Map(entries.map(([name, value]) => [name, String(value)]));
}
