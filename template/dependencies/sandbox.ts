import { realpathSync } from "node:fs";
import { basename, dirname, join, resolve, sep } from "node:path";

/**
 * Resolves all symbolic links in a path, and returns the result if it is inside `sandbox`. Otherwise throws
 * `... is outside of sandbox` with the original path. For a file that does not exist yet, the links in its directory's
 * path are resolved.
 */
export function resolveInsideSandbox(sandbox: string, path: string): string {
	const base = resolveLinks(resolve(sandbox));
	const target = resolveLinks(resolve(path.trim()));
	const dir = base.endsWith(sep) ? base : base + sep;
	if (target !== base && !target.startsWith(dir)) throw new Error(`'${path}' is outside of sandbox`);
	return target;
}

function resolveLinks(path: string): string {
	try {
		return realpathSync(path);
	} catch {
		const dir = dirname(path);
		return dir === path ? path : join(resolveLinks(dir), basename(path));
	}
}
