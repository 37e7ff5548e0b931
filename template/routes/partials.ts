import { readdirSync } from "node:fs";
import { DiscoError, errorMessage } from "../../lib/errors.ts";

/** The template includes these itself, so `ROUTE_USE` cannot name them. */
const sections = new Set(["global", "frontend", "backend"]);

/** Returns the names of the files in the folder of `-partials`. Error: `CONFIG_UNREADABLE`. */
export function partialFiles(folder: string | undefined): readonly string[] {
	try {
		return folder === undefined ? [] : readdirSync(folder).sort();
	} catch (error) {
		throw new DiscoError("CONFIG_UNREADABLE", `partials: ${errorMessage(error)}`, { cause: error });
	}
}

/** Returns the names that `ROUTE_USE` may have. */
export function usablePartials(files: readonly string[]): ReadonlySet<string> {
	const names = files.flatMap((file) => /^(.+)\.tpl$/.exec(file)?.[1] ?? []);
	return new Set(names.filter((name) => !sections.has(name)));
}
