import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { decodeObject, readConfig } from "../lib/hcl/index.ts";
import { readTextFileSync } from "../lib/node/read-text.ts";
import { withoutPause } from "../lib/steps.ts";
import { configSchema, type Layer } from "./config-schema.ts";

/** Maximum size of a configuration file; a larger file was probably named by mistake. */
const fileBytesMax = 16 * 1024 * 1024;

/**
 * Reads files and folders in the given order. In a folder, all files below it are read in alphabetical order.
 *
 * Errors: `CONFIG_UNREADABLE`, `CONFIG_SYNTAX`, `CONFIG_KEY_UNKNOWN`, `CONFIG_VALUE_INVALID`.
 */
export function readConfigFiles(paths: readonly string[]): Layer[] {
	const layers: Layer[] = [];
	for (const path of paths.flatMap(filesBelow)) {
		const text = readable(path, () => readTextFileSync(path, { maxBytes: fileBytesMax }));
		layers.push(decodeObject(withoutPause(readConfig(text, path)), configSchema));
	}
	return layers;
}

function filesBelow(path: string): string[] {
	if (!readable(path, () => statSync(path)).isDirectory()) return [path];
	const names = readable(path, () => readdirSync(path)).sort();
	return names.flatMap((name) => filesBelow(join(path, name)));
}

function readable<T>(path: string, read: () => T): T {
	try {
		return read();
	} catch (error) {
		const reason = errorCode(error) === "ENOENT" ? "no such file" : errorMessage(error);
		throw new DiscoError("CONFIG_UNREADABLE", `configuration ${path}: ${reason}`);
	}
}
