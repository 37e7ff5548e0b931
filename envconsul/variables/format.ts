import { DiscoError } from "../../lib/errors.ts";
import { quoteForShell } from "../../lib/text/shell.ts";
import { formatDotenvLine } from "./dotenv-line.ts";
import type { Value, Variables } from "./environment.ts";

/** The format of a variables file. */
export type VariableFormat = "dotenv" | "shell" | "json" | "docker" | "systemd";

export const variableFormats: readonly VariableFormat[] = ["dotenv", "shell", "json", "docker", "systemd"];

/** Returns the line for one variable, or the reason why the format cannot represent it. */
type LineWriter = (name: string, value: string) => string | { readonly problem: string };

/** Maximum length of a line in the docker format, because Docker reads at most 64 KiB per line. */
const dockerLineBytesMax = 65_000;

/**
 * Serializes the variables, in order, so that programs that read the format get back exactly the original values. A
 * value that the format cannot represent is rejected, never altered.
 *
 * - `shell`: `export NAME='...'` for POSIX shells. This is the only format for values that are not valid UTF-8.
 * - `dotenv`: for npm's dotenv and `node --env-file`, and where possible also for python-dotenv, shells and Docker. It
 *   rejects carriage returns, and values that need quotes but contain all three kinds.
 * - `docker`: for `docker run --env-file`. It has no quotes, so it rejects line breaks.
 * - `systemd`: for `EnvironmentFile=`.
 * - `json`: a single object.
 *
 * Error: `VARIABLE_NOT_WRITABLE`, with the variable's name in its message.
 */
export function formatVariables(variables: Variables, format: VariableFormat): Buffer {
	for (const [name, value] of variables) rejectNulBytes(name, value);

	if (format === "json") {
		const entries = [...variables].map(([name, value]) => [name, requireText(name, value, format)] as const);
		// Unlike assignment, `Object.fromEntries` also handles a variable named __proto__.
		return Buffer.from(`${JSON.stringify(Object.fromEntries(entries), null, "\t")}\n`);
	}

	const lines: string[] = [];
	for (const [name, value] of variables) {
		const problem = findNameProblem(name, format);
		if (problem !== undefined) throw notWritableError(name, format, problem);

		if (format === "shell") {
			lines.push(`export ${name}=${quoteForShell(Buffer.from(value).toString("latin1"))}\n`);
			continue;
		}

		const line = writers[format](name, requireText(name, value, format));
		if (typeof line !== "string") throw notWritableError(name, format, line.problem);
		lines.push(`${line}\n`);
	}

	// A value for the shell may be any bytes, and latin1 maps every byte to one character and back.
	return Buffer.from(lines.join(""), format === "shell" ? "latin1" : "utf8");
}

const writers: Readonly<Record<Exclude<VariableFormat, "json" | "shell">, LineWriter>> = {
	dotenv(name, value) {
		if (value.includes("\r")) return { problem: "programs that read this format drop carriage returns" };
		return (
			formatDotenvLine(name, value) ?? {
				problem: "it needs quoting, but already contains all three kinds of quotes",
			}
		);
	},
	docker(name, value) {
		if (value.includes("\n") || value.endsWith("\r")) return { problem: "it contains a line break" };
		const line = `${name}=${value}`;
		return Buffer.byteLength(line) > dockerLineBytesMax ? { problem: "it is longer than 64 KiB" } : line;
	},
	/** systemd.exec(5): in double quotes, `\` escapes `"`, `\`, `` ` `` and `$`; line breaks are kept. */
	systemd: (name, value) => `${name}="${value.replace(/["\\`$]/g, "\\$&")}"`,
};

/**
 * Returns what is wrong with a name, if anything. Docker treats everything before the first equals sign as the name,
 * but does not allow spaces. The other formats must follow shell rules, because shells read them too.
 */
function findNameProblem(name: string, format: VariableFormat): string | undefined {
	if (/^[A-Za-z_][A-Za-z0-9_]*$/.test(name)) return undefined;
	if (format === "docker")
		return /[\s=]|^#/.test(name) ? "its name contains whitespace, = or #; use -sanitize" : undefined;
	if (/^\d[A-Za-z0-9_]*$/.test(name)) return "its name begins with a digit; rename the key";
	return "its name may contain only letters, digits and _; use -sanitize";
}

function requireText(name: string, value: Value, format: VariableFormat): string {
	if (typeof value === "string") return value;
	throw notWritableError(name, format, "it is not UTF-8 text; use -format shell");
}

function rejectNulBytes(name: string, value: Value): void {
	const valueHasNul = typeof value === "string" ? value.includes("\0") : value.includes(0);
	if (!name.includes("\0") && !valueHasNul) return;

	throw new DiscoError(
		"VARIABLE_NOT_WRITABLE",
		`variable ${JSON.stringify(name)} has a NUL byte, which environment variables cannot contain; change or exclude the key`,
	);
}

function notWritableError(name: string, format: VariableFormat, reason: string): DiscoError {
	return new DiscoError(
		"VARIABLE_NOT_WRITABLE",
		`variable ${JSON.stringify(name)} cannot be written as ${format}: ${reason}`,
	);
}
