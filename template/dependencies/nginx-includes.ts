import { readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { errorCode } from "../../lib/errors.ts";

/** A file behind more than this many others is not found. */
const filesMax = 2_000;
const includePattern = /(?:^|[;{}\s])include\s+["']?([^"';\s]+)["']?\s*;/g;

/** Returns whether the main file of an nginx is this real path, or includes it. Only a file's name may have `*`. */
export function isReadByNginx(file: string, main: string): boolean {
	const paths = new Set([main]);
	let count = 0;

	for (const path of paths) {
		if (findRealPath(path) === file) return true;
		if (++count > filesMax) break;

		const text = ifReadable(() => (statSync(path).isFile() ? readFileSync(path, "utf8") : undefined)) ?? "";
		for (const [, pattern = ""] of text.replaceAll(/#.*/g, "").matchAll(includePattern))
			for (const included of expand(resolve(dirname(main), pattern))) paths.add(included);
	}
	return false;
}

function expand(pattern: string): readonly string[] {
	const [start = "", end, ...more] = basename(pattern).split("*");
	if (end === undefined || more.length > 0) return [pattern];

	const names = ifReadable(() => readdirSync(dirname(pattern))) ?? [];
	const matches = (name: string) => !name.startsWith(".") && name.startsWith(start) && name.endsWith(end);
	return names.filter(matches).map((name) => join(dirname(pattern), name));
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
