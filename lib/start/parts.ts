import { readFileSync } from "node:fs";
import { sep } from "node:path";
import { pathToFileURL } from "node:url";
import { Script } from "node:vm";
import { extendConnectAttemptTimeout } from "./connect-attempts.ts";
import { keepDebuggerClosed } from "./debugger.ts";
import { unpackCompiled } from "./stored.ts";

type Require = (name: string) => unknown;
/**
 * A built program is split into parts, which are loaded on demand. Each part is a script, written by
 * `scripts/build.mjs`, that evaluates to this function.
 */
type Part = (
	exports: object,
	require: Require,
	module: { exports: object },
	fileName: string,
	dir: string,
	url: string,
) => void;

/** The flags with which our images start Node, and which make V8 reject functions that were compiled without them. */
const compilerFlags = ["--no-maglev", "--optimize-for-size"];

/** Returns the name of the file, next to a part, that holds its compiled functions for these options of Node. */
export function compiledFileName(part: string, nodeOptions: readonly string[] = process.execArgv): string {
	const flags = compilerFlags.filter((flag) => nodeOptions.includes(flag));
	return part.replace(/\.js$/, `${flags.join("")}.compiled`);
}

/**
 * Runs a built program: the part `main` and the other parts that it loads from `dir`. It replaces Node's module loader
 * so that it can use V8's stored compiled functions. Reading those is much faster than compiling them, and compiling is
 * most of the work in a short-lived program. This adds no security risk, because anyone who can modify the compiled
 * functions can also modify the program next to them.
 */
export function runParts(
	dir: string,
	main: string,
	nodeRequire: Require,
	onCompiled?: (part: string, script: Script) => void,
): void {
	keepDebuggerClosed();

	const dirUrl = pathToFileURL(dir).href;
	const loaded = new Map<string, { exports: object }>();
	const load: Require = (name) => {
		extendConnectAttemptTimeout(name, nodeRequire);
		if (!name.startsWith("./")) return nodeRequire(name);

		const part = name.slice(2);
		const cached = loaded.get(part);
		if (cached !== undefined) return cached.exports;

		const module = { exports: {} };
		loaded.set(part, module);

		const path = dir + sep + part;
		const script = compile(dir, part);
		onCompiled?.(part, script);
		(script.runInThisContext() as Part)(module.exports, load, module, path, dir, `${dirUrl}/${part}`);
		return module.exports;
	};

	load(`./${main}`);
}

/**
 * Compiles a part, using its stored compiled functions if they exist and are usable. V8 ignores them if Node runs with
 * different options.
 */
export function compile(dir: string, part: string): Script {
	const filename = dir + sep + part;
	// esbuild writes only ASCII characters, so the faster Latin-1 decoding is sufficient.
	const source = readFileSync(filename, "latin1");

	let cachedData: Buffer | undefined;
	try {
		cachedData = unpackCompiled(readFileSync(compiledFileName(filename)));
	} catch {
		// The file is optional. Without it, V8 compiles each function when it is first called.
	}

	return new Script(source, { filename, cachedData });
}
