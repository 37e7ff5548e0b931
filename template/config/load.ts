import { statSync } from "node:fs";
import { join } from "node:path";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { listConfigNames } from "../../lib/node/config-paths.ts";
import { readTextFileSync } from "../../lib/node/read-text.ts";
import { environmentLayer } from "./environment.ts";
import { parseConfigLayer } from "./file-schema.ts";
import { finalizeConfig } from "./finalize.ts";
import type { CommandLine } from "./flags.ts";
import { type ConfigLayer, mergeLayers } from "./layer.ts";
import { findMistakes, rejectOverwrittenSource } from "./mistakes.ts";
import type { RuntimeConfig } from "./types.ts";

/** Larger files are rejected, because they are unlikely to be configuration files. */
const fileBytesMax = 16 * 1024 * 1024;

/** Data cannot be shared, because an agent lists its own machine's containers at addresses that work only there. */
const dedupWarning =
	"-dedup and the deduplicate block have no effect, because every process reads its own data; remove them";

/**
 * Loads the complete configuration from these sources, of which later ones override earlier ones: the environment, the
 * `-config` files in order, `$CT_LOCAL_CONFIG`, and the flags.
 *
 * Errors (all with exit code 15): `CONFIG_UNREADABLE`, `CONFIG_SYNTAX`, and those from decoding and validating the
 * settings. Each message begins with the file's name.
 */
export function loadConfig(
	commandLine: CommandLine,
	variables: Readonly<Record<string, string | undefined>>,
): RuntimeConfig {
	const warnings = [...(commandLine.warnings ?? [])];
	const layers: ConfigLayer[] = [environmentLayer(variables)];
	for (const path of commandLine.configPaths) {
		for (const file of listConfigFiles(path)) layers.push(parseConfigLayer(readConfigFile(file), file, warnings));
	}
	const local = variables["CT_LOCAL_CONFIG"];
	if (local !== undefined && local.trim() !== "") layers.push(parseConfigLayer(local, "$CT_LOCAL_CONFIG", warnings));
	layers.push(commandLine.layer);

	const compat = commandLine.compat || variables["DISCO_COMPAT"] === "1";
	const merged = layers.reduce(mergeLayers);
	const config = finalizeConfig(merged, { ...commandLine, compat });
	const asksForDedup = merged.dedup !== undefined && merged.dedup.enabled !== false;
	const dedupWarnings = asksForDedup ? [dedupWarning] : [];
	// With `-compat`, the additional checks and warnings below are skipped.
	if (compat) return Object.freeze({ ...config, warnings: dedupWarnings });

	if (!config.dry) rejectOverwrittenSource(config);
	return Object.freeze({ ...config, warnings: [...warnings, ...dedupWarnings, ...findMistakes(merged, config)] });
}

/**
 * Loads a configuration from the text of one file, and fills in the defaults. The environment and the flags are
 * ignored. Errors: see `loadConfig`.
 */
export function loadConfigText(text: string, name: string): RuntimeConfig {
	const mode = { once: false, dry: false, diff: false, noCommands: false, parseOnly: false, compat: false };
	return finalizeConfig(parseConfigLayer(text, name), mode);
}

/**
 * Returns the file at `path` or, for a directory, all files in it and its subdirectories, sorted by name and regardless
 * of extension.
 */
function listConfigFiles(path: string): string[] {
	let isDirectory: boolean;
	try {
		isDirectory = statSync(path).isDirectory();
	} catch (error) {
		throw new DiscoError("CONFIG_UNREADABLE", `config: ${path}: ${describeError(error)}`, { cause: error });
	}
	if (!isDirectory) return [path];
	return listConfigNames(path).flatMap((name) => listConfigFiles(join(path, name)));
}

function readConfigFile(file: string): string {
	try {
		return readTextFileSync(file, { maxBytes: fileBytesMax });
	} catch (error) {
		const text = describeError(error);
		const filePrefix = text.startsWith(file) ? "" : `${file}: `;
		throw new DiscoError("CONFIG_UNREADABLE", `config: ${filePrefix}${text}`, { cause: error });
	}
}

function describeError(error: unknown): string {
	const text = errorMessage(error);
	return /^ENOENT/.test(text) ? "no such file or directory" : text;
}
