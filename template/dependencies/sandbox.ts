import { realpathSync } from "node:fs";
import { basename, dirname, join, resolve, sep } from "node:path";

/**
 * Returns the path of a file with all links followed, if it is below `sandbox`. For a file that does not exist yet, the links of
 * its folder are followed. Otherwise it throws an error with the given path: `... is outside of sandbox`.
 */
export function insideSandbox(sandbox: string, path: string): string {
	const base = realPlace(resolve(sandbox));
	const target = realPlace(resolve(path.trim()));
	const dir = base.endsWith(sep) ? base : base + sep;
	if (target !== base && !target.startsWith(dir)) throw new Error(`'${path}' is outside of sandbox`);
	return target;
}

function realPlace(path: string): string {
	try {
		return realpathSync(path);
	} catch {
		const dir = dirname(path);
		return dir === path ? path : join(realPlace(dir), basename(path));
	}
}
