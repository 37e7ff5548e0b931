import { readFileSync } from "node:fs";
import { sep } from "node:path";
import { pathToFileURL } from "node:url";
import { Script } from "node:vm";
import { allowDistantServers } from "./connect-attempts.ts";
import { keepDebuggerClosed } from "./debugger.ts";
import { compiledOf } from "./stored.ts";

type Require = (name: string) => unknown;
/** A part is a script with this function, which `scripts/build.mjs` writes. */
type Part = (
	exports: object,
	require: Require,
	module: { exports: object },
	fileName: string,
	dir: string,
	url: string,
) => void;

/** A part's compiled functions are next to it. */
export const compiledName = (part: string) => part.replace(/\.js$/, ".compiled");

/**
 * Runs a built program: `main` and the other parts that it loads from `dir`. Reading compiled functions takes much less time than compiling
 * them, which is most of the work of a program that runs for a moment. Whoever can change them can also change the program next to them.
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
		allowDistantServers(name, nodeRequire);
		if (!name.startsWith("./")) return nodeRequire(name);
		const part = name.slice(2);
		const known = loaded.get(part);
		if (known !== undefined) return known.exports;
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

/** Returns a part with its compiled functions, if they are stored and fit. V8 ignores them if Node runs with other options. */
export function compile(dir: string, part: string): Script {
	const filename = dir + sep + part;
	// esbuild writes only ASCII characters.
	const source = readFileSync(filename, "latin1");
	let cachedData: Buffer | undefined;
	try {
		cachedData = compiledOf(readFileSync(compiledName(filename)));
	} catch {
		// Optional: without this file, V8 compiles each function when it is first called.
	}
	return new Script(source, { filename, cachedData });
}
