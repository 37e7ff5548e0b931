import { DiscoError } from "../../lib/errors.ts";
import { stringBytesMax, totalBytes, totalBytesMax } from "../../lib/process/limits.ts";
import type { Value, Variables } from "../variables/environment.ts";
import type { Execution } from "./exec-arguments.ts";

/**
 * Space that is reserved for the program's path and a script's interpreter, which count toward the kernel's limit too.
 */
const reservedBytes = 4096;

/** Checks that the system can pass each variable to a program. Error: `VARIABLE_UNUSABLE`. */
export function checkVariables(variables: Variables): void {
	for (const [name, value] of variables) {
		if (name.includes("\0") || (typeof value === "string" ? value.includes("\0") : value.includes(0))) {
			throw unusableError(name, "has a NUL byte, which environment variables cannot contain");
		}

		const bytes = variableBytes(name, value);
		if (process.platform === "linux" && bytes >= stringBytesMax) {
			throw unusableError(name, `is ${bytes} bytes including its name, which is too large (the limit is 128 KiB)`);
		}
	}
}

/** Checks that the arguments and variables together fit within the system's limits. Error: `VARIABLE_UNUSABLE`. */
export function checkSize({ file, args, env }: Execution, variables: Variables): void {
	// Values that are not valid UTF-8 are all passed in one shell script argument (see exec-arguments.ts), so the limit
	// for a single argument applies to their sum.
	const binary = [...variables].filter(([, value]) => typeof value !== "string");
	if (binary.length > 0 && args.some((argument) => Buffer.byteLength(argument) >= stringBytesMax)) {
		throw unusableError(
			largestVariableName(binary),
			"is not UTF-8 text, and such values are limited to about 30 KB in total",
		);
	}

	const entries = Object.entries(env).map(([name, value]) => `${name}=${value}`);
	const bytes = totalBytes([file, ...args, ...entries]) + reservedBytes;
	const limit = totalBytesMax();
	if (bytes > limit) {
		const reason = `is the largest variable in an environment that is too large (${bytes} bytes; the limit is ${limit})`;
		throw unusableError(largestVariableName([...variables]), reason);
	}
}

function variableBytes(name: string, value: Value): number {
	return Buffer.byteLength(name) + "=".length + Buffer.byteLength(value);
}

function largestVariableName(variables: readonly (readonly [string, Value])[]): string {
	const sizes = variables.map(([name, value]) => ({ name, bytes: variableBytes(name, value) }));
	return sizes.sort((left, right) => right.bytes - left.bytes)[0]?.name ?? "";
}

function unusableError(name: string, reason: string): DiscoError {
	return new DiscoError("VARIABLE_UNUSABLE", `variable ${JSON.stringify(name)} ${reason}; change or exclude the key`);
}
