import { readdirSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { globExpression } from "../../lib/text/glob.ts";
import type { TemplateConfig } from "../config/index.ts";
import { readSourceText } from "./source-text.ts";

/** A file with definitions that several templates can use. */
export interface Partial {
	/** The file name, by which templates call it. */
	readonly name: string;
	readonly path: string;
	readonly text: string;
}

const handlebarsExtensions: ReadonlySet<string> = new Set([".hbs", ".handlebars"]);

/** The maximum number of partials. If more files match, the glob probably points to an unrelated directory. */
const filesMax = 1_000;

/**
 * Reads the files that match a template's `partials` globs and are written in the same language as the template (Go or
 * Handlebars), sorted by path.
 *
 * Error: `TEMPLATE_SOURCE`, if a file cannot be read, a path without wildcards does not exist, or two files have the
 * same name. If `onUnreadable` is set, an unreadable file is reported to it and skipped instead.
 */
export function readPartials(
	{ partials, engine }: Pick<TemplateConfig, "partials" | "engine">,
	onUnreadable?: (name: string, reason: string) => void,
): readonly Partial[] {
	const paths = [...new Set(partials.flatMap(expandGlob))].sort();
	const pathsInLanguage = paths.filter((path) => handlebarsExtensions.has(extname(path)) === (engine === "handlebars"));
	if (pathsInLanguage.length > filesMax)
		fail(`${partials.join(" ")}: ${pathsInLanguage.length} files match; the limit is ${filesMax}`);

	const byName = new Map<string, string>();
	return pathsInLanguage.flatMap((path) => {
		const name = basename(path);
		const other = byName.get(name);
		if (other !== undefined)
			fail(`${other} and ${path} have the same name; rename one of the files, because templates call partials by name`);
		byName.set(name, path);

		try {
			return { name, path, text: readSourceText(path) };
		} catch (error) {
			const reason = `cannot read the file: ${errorMessage(error)}`;
			if (onUnreadable === undefined) fail(`${path}: ${reason}`);
			onUnreadable(name, reason);
			return [];
		}
	});
}

/**
 * Returns whether one of the globs matches the path. The globs and the path must either all be absolute, or all be
 * relative to the same directory.
 */
export function isPartial(partials: readonly string[], path: string): boolean {
	return partials.some(
		(glob) => dirname(glob) === dirname(path) && globExpression(basename(glob), "shell").test(basename(path)),
	);
}

/** Returns the files that match a glob. Wildcards are allowed only in the file name, not in the directory. */
function expandGlob(glob: string): readonly string[] {
	const dir = dirname(glob);
	const name = basename(glob);
	if (/[*?[]/.test(dir)) fail(`${glob}: only the file name may contain *, ? or [ ]`);
	if (!/[*?[]/.test(name)) return [glob];

	const pattern = globExpression(name, "shell");
	try {
		const entries = readdirSync(dir, { withFileTypes: true });
		return entries
			.filter((entry) => pattern.test(entry.name) && !entry.isDirectory() && !entry.name.startsWith("."))
			.map((entry) => join(dir, entry.name));
	} catch (error) {
		return fail(`${glob}: ${errorMessage(error)}`);
	}
}

function fail(reason: string): never {
	throw new DiscoError("TEMPLATE_SOURCE", `partials: ${reason}`);
}
