import { spawnSync } from "node:child_process";
import { errorCode } from "../../lib/errors.ts";
import { goFunc } from "../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";

const timeLimitMs = 30_000;
const outputBytesMax = 16 * 1024 * 1024;

/**
 * Returns the `plugin` function, which runs a program and returns its output. The program runs synchronously each time
 * the template is executed.
 */
export function pluginFunctions({ environment, sandboxPath, sandboxesEffects }: FunctionContext): FunctionFamily {
	return {
		plugin: goFunc("func(string, ...string) (string, error)", (program: string, ...args: string[]) => {
			if (program === "") return "";
			if (sandboxPath !== undefined && sandboxesEffects) {
				throw new Error(
					"plugin is not allowed with sandbox_path, because programs could read other files; remove the plugin call or sandbox_path",
				);
			}

			const trimmedArgs = args.map((arg) => arg.trim()).filter((arg) => arg !== "");
			const result = spawnSync(program, trimmedArgs, {
				env: environment as NodeJS.ProcessEnv,
				encoding: "utf8",
				timeout: timeLimitMs,
				killSignal: "SIGKILL",
				maxBuffer: outputBytesMax,
				stdio: ["ignore", "pipe", "pipe"],
			});

			if (result.error === undefined && result.status === 0) return result.stdout.trim();
			throw new Error(`exec ${JSON.stringify(program)}: ${describeFailure(program, result)}${describeOutput(result)}`);
		}),
	};
}

function describeFailure(program: string, result: ReturnType<typeof spawnSync>): string {
	if (errorCode(result.error) === "ENOENT") {
		return `exec: ${JSON.stringify(program)}: executable file not found in $PATH`;
	}
	if (errorCode(result.error) === "ETIMEDOUT") return `did not finish in ${timeLimitMs / 1000}s`;
	if (result.error !== undefined) return result.error.message;
	return result.signal === null ? `exit status ${result.status}` : `signal: ${result.signal}`;
}

/** Returns the program's output for an error message, on one line. */
function describeOutput({ stdout, stderr }: ReturnType<typeof spawnSync>): string {
	const describe = (label: string, text: unknown) => {
		const trimmed = String(text ?? "").trim();
		return trimmed === "" ? "" : `; ${label}: ${JSON.stringify(trimmed.slice(0, 1000))}`;
	};
	return describe("stdout", stdout) + describe("stderr", stderr);
}
