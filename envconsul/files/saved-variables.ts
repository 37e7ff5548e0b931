import { readFileSync, statSync } from "node:fs";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Config } from "../config/config.ts";
import { includesVariables, type Variables } from "../variables/environment.ts";
import { parseVariables } from "../variables/parse-variables.ts";
import { readCache } from "./cache.ts";
import { readEmptyRecord } from "./empty-record.ts";

/** The variables that an earlier run has left on the disk. Both lists are empty if there is no such file. */
export interface SavedVariables {
	/** Undefined if the file has content whose variables are unknown, because disco-env did not write it this way. */
	readonly inFile: Variables | undefined;
	/** The variables in the cache, whichever sources it was written for. */
	readonly inCache: Variables;
}

export function readSavedVariables({ file, cachePath }: Config, logger: Logger): SavedVariables {
	return { inFile: readVariablesFile(file, logger), inCache: readAnyCache(cachePath, logger) };
}

/**
 * Returns the path of the file or cache in which `next` would remove or change a value that may be from a source that
 * is now empty. `overriding` has the variables of the sources that take precedence over that source.
 */
export function findEndangeredPath(
	{ inFile, inCache }: SavedVariables,
	next: { readonly forFile: Variables; readonly forCache: Variables | undefined },
	empty: { readonly id: string; readonly overriding: Variables },
	{ file, cachePath }: Config,
): string | undefined {
	const isEndangered = (path: string, saved: Variables | undefined, replacement: Variables) => {
		const atRisk = saved && new Map([...saved].filter(([name]) => !empty.overriding.has(name)));
		const losesValue = atRisk === undefined || !includesVariables(replacement, atRisk);
		return losesValue && !readEmptyRecord(path).includes(empty.id);
	};

	if (file !== undefined && isEndangered(file.path, inFile, next.forFile)) return file.path;
	return cachePath !== undefined && isEndangered(cachePath, inCache, next.forCache ?? inCache) ? cachePath : undefined;
}

function readVariablesFile(file: Config["file"], logger: Logger): Variables | undefined {
	if (file === undefined || file.path === "-") return new Map();

	try {
		// Devices and pipes keep no values, and reading them would block.
		const isRegular = statSync(file.path, { throwIfNoEntry: false })?.isFile() === true;
		return isRegular ? parseVariables(readFileSync(file.path), file.format) : new Map();
	} catch (error) {
		logger.warn(`cannot read ${file.path}: ${errorMessage(error)}`);
		return undefined;
	}
}

function readAnyCache(path: string | undefined, logger: Logger): Variables {
	try {
		return (path === undefined ? undefined : readCache(path)) ?? new Map();
	} catch (error) {
		// No command can start with this cache, so it has nothing to protect.
		logger.warn(errorMessage(error));
		return new Map();
	}
}
