import { quoteForShell } from "../../lib/text/shell.ts";
import type { Value, Variables } from "../variables/environment.ts";

/** A program with its arguments and environment, all as strings, as `spawn` requires. */
export interface Execution {
	readonly file: string;
	readonly args: readonly string[];
	readonly env: Record<string, string>;
}

const shellVariablePattern = /^[A-Za-z_]\w*$/;

/**
 * Returns the arguments with which to spawn a program with these variables.
 *
 * Node passes arguments and variables as UTF-8, so it cannot pass a value that is not valid UTF-8. In that case, the
 * program is started through `sh` and `env`: the shell produces the bytes (`printf` with octal escapes), and `env` sets
 * them. Each replaces itself with the next program (exec), so the process ID stays the same. Such values are limited to
 * about 30 KB, because each byte takes four characters and the script is one argument of at most 128 KiB.
 *
 * `findEnv` returns the path of the `env` program.
 */
export function buildExecution(
	file: string,
	args: readonly string[],
	variables: Variables,
	findEnv: () => string,
): Execution {
	const textVariables: Record<string, string> = Object.create(null);
	const binaryVariables: [string, Uint8Array][] = [];
	for (const [name, value] of variables) {
		if (typeof value === "string") textVariables[name] = value;
		else binaryVariables.push([name, value]);
	}
	if (binaryVariables.length === 0) return { file, args, env: textVariables };

	// A shell drops variables with names such as `db/host`, so `env` has to set those too.
	const assignments: [string, Value][] = [...binaryVariables];
	for (const [name, value] of Object.entries(textVariables)) {
		if (shellVariablePattern.test(name)) continue;
		assignments.push([name, value]);
		delete textVariables[name];
	}

	// Each assignment ends in an extra `x`, which `%x` removes again, because `$(...)` would strip trailing newlines.
	const script = [
		...assignments.map(
			([name, value], index) => `v${index}=$(printf '${toOctalEscapes(name)}=${toOctalEscapes(value)}x')`,
		),
		`exec ${quoteForShell(findEnv())} ${assignments.map((_, index) => `"\${v${index}%x}"`).join(" ")} "$@"`,
	].join("\n");
	return { file: "/bin/sh", args: ["-c", script, "sh", file, ...args], env: textVariables };
}

/** Returns every byte as `\ooo`, which all shells and versions of `printf` read in the same way. */
function toOctalEscapes(value: Value): string {
	return Array.from(Buffer.from(value), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
}
