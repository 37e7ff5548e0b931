import { readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { errorCode } from "../../lib/errors.ts";

/** A file behind more than this many others is not found. */
const filesMax = 2_000;
const includePattern = /(?:^|[;{}\s])include\s+["']?([^"';\s]+)["']?\s*;/g;

/** The real paths of the files that a proxy reads. `isComplete` is false if it may read others too. */
export interface ConfigFiles {
	readonly paths: readonly string[];
	readonly isComplete: boolean;
}

/** Lists the main file of an nginx, and what it includes. Only a file's name may have `*`. */
export function listNginxFiles(main: string): ConfigFiles {
	const paths = new Set([main]);
	let isComplete = true;
	let count = 0;

	for (const path of paths) {
		const text = ++count > filesMax ? undefined : readConfigText(path);
		isComplete &&= text !== undefined;
		for (const [, pattern = ""] of (text ?? "").replaceAll(/#.*/g, "").matchAll(includePattern))
			for (const included of expand(resolve(dirname(main), pattern))) paths.add(included);
	}
	return { paths: [...paths].flatMap((path) => findRealPath(path) ?? []), isComplete };
}

/** Returns the text of a regular file, or undefined if it cannot be read. */
export function readConfigText(path: string): string | undefined {
	return ifReadable(() => (statSync(path).isFile() ? readFileSync(path, "utf8") : undefined));
}

/** A pattern that cannot be expanded is returned as it is. */
export function expand(pattern: string): readonly string[] {
	const [start = "", end, ...more] = basename(pattern).split("*");
	if (end === undefined || more.length > 0 || /[?[\\]/.test(pattern)) return [pattern];

	const names = ifReadable(() => readdirSync(dirname(pattern)));
	const matches = (name: string) => !name.startsWith(".") && name.startsWith(start) && name.endsWith(end);
	return names?.filter(matches).map((name) => join(dirname(pattern), name)) ?? [pattern];
}

export function findRealPath(path: string): string | undefined {
	return ifReadable(() => realpathSync(path));
}

/** A path that cannot be read is no evidence that the proxy reads our file. */
function ifReadable<Value>(read: () => Value): Value | undefined {
	try {
		return read();
	} catch (error) {
		if (errorCode(error) === undefined) throw error;
		return undefined;
	}
}
