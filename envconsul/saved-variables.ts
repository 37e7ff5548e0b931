import { readFileSync, statSync } from "node:fs";
import { errorMessage } from "../lib/errors.ts";
import type { Logger } from "../lib/log/index.ts";
import { readCache } from "./cache.ts";
import type { Config } from "./config.ts";
import { includesVariables, type Variables } from "./environment.ts";
import { parseVariables } from "./parse-variables.ts";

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

/** Returns the path of the file or cache in which `next` would remove or change a variable, if there is one. */
export function findEndangeredPath(
	{ inFile, inCache }: SavedVariables,
	next: { readonly forFile: Variables; readonly forCache: Variables | undefined },
	{ file, cachePath }: Config,
): string | undefined {
	if (inFile === undefined || !includesVariables(next.forFile, inFile)) return file?.path;
	return includesVariables(next.forCache ?? inCache, inCache) ? undefined : cachePath;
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
