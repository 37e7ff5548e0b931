import { readdirSync, readlinkSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { type ConfigObject, decodeObject, isConfigError, parseConfig, parseJsonConfig } from "../../lib/hcl/index.ts";
import { readTextFileSync } from "../../lib/node/index.ts";
import { UnknownKeysError } from "./errors.ts";
import { type Fragment, keys } from "./keys.ts";
import { withKnownKeys } from "./unknown-keys.ts";

type Format = "hcl" | "json";

/** Larger files are rejected, because they are almost certainly data rather than configuration. */
const fileBytesMax = 16 * 1024 * 1024;

const unknownKeysMax = 100;

export interface ReaderOptions {
	/** The syntax of all files. If undefined, it is detected from each file's content. */
	readonly format: Format | undefined;
	/** Whether to skip an explicitly listed file unless its name ends in `.hcl` or `.json`, as Consul 1.14 does. */
	readonly compat: boolean;
	readonly warn: (text: string) => void;
	/** Text that is read as if it were the file at this absolute path (`CONSUL_LOCAL_CONFIG`). */
	readonly local?: { readonly path: string; readonly text: string } | undefined;
}

/** Reads all sources of one configuration. */
export interface ConfigReader {
	/** Reads a file, or the files in a directory sorted by name. Fails with `CONFIG_UNREADABLE`, or like `finish`. */
	readPath(path: string): readonly Fragment[];
	/** Reads HCL from the command line. `source` identifies it in errors. */
	readText(text: string, source: string): Fragment;
	/**
	 * Fails if any source was invalid. A single error lists all unknown keys and the first invalid value of each file.
	 */
	finish(): void;
}

export function createConfigReader({ format, compat, warn, local }: ReaderOptions): ConfigReader {
	const problems: DiscoError[] = [];
	const unknownKeys: string[] = [];
	const report = (text: string, keyPath: string) => {
		problems.push(new DiscoError("CONFIG_KEY_UNKNOWN", text));
		unknownKeys.push(keyPath);
		if (unknownKeys.length < unknownKeysMax) return;

		const lines = [...problems.map(({ message }) => message), `stopped after ${unknownKeysMax} unknown keys`];
		throw new UnknownKeysError("CONFIG_KEY_UNKNOWN", lines.join("\n"), unknownKeys);
	};

	// Parses and decodes one source. Errors in it are collected for `finish`, so that one run reports all invalid files.
	function read(parse: () => ConfigObject): Fragment {
		try {
			return decodeObject(withKnownKeys(parse(), keys, report), keys);
		} catch (error) {
			if (!isConfigError(error) || error instanceof UnknownKeysError) throw error;
			problems.push(error);
			return {};
		}
	}

	return {
		readPath(path) {
			if (path.trim() === "") {
				throw new DiscoError("CONFIG_UNREADABLE", "a configuration path is empty; check -config-file and -config-dir");
			}

			return listConfigFiles(path, { format, compat, warn, local }).map((file) => {
				if (file === local?.path) return read(() => parseText(local.text, undefined, "CONSUL_LOCAL_CONFIG"));
				const text = readText(file);
				return read(() => parseText(text, format, file));
			});
		},
		readText: (text, source) => read(() => parseText(text, "hcl", source)),
		finish() {
			const [first, ...more] = problems;
			if (first === undefined) return;

			const text = problems.map(({ message }) => message).join("\n");
			if (unknownKeys.length > 0) throw new UnknownKeysError(first.code, text, unknownKeys);
			throw more.length === 0 ? first : new DiscoError(first.code, text);
		},
	};
}

/** Reads a single file or directory. Fails with the same errors as `ConfigReader`. */
export function readFragments(
	path: string,
	format: Format | undefined,
	warn: (text: string) => void,
): readonly Fragment[] {
	const reader = createConfigReader({ format, compat: false, warn });
	const fragments = reader.readPath(path);
	reader.finish();
	return fragments;
}

/**
 * Parses JSON or HCL. The syntax is detected from the content unless `format` is set. An empty string or `null` is an
 * empty configuration.
 */
function parseText(text: string, format: Format | undefined, source: string): ConfigObject {
	if (["", "null"].includes(text.trim()))
		return { kind: "object", entries: [], at: { file: source, line: 1, column: 1 } };
	return format === "json" ? parseJsonConfig(text, source) : parseConfig(text, source);
}

/**
 * Returns the configuration files at a path, which is a file or a directory. The virtual file `local` is listed as if
 * it existed.
 */
function listConfigFiles(path: string, { format, compat, warn, local }: ReaderOptions): string[] {
	if (local !== undefined && resolve(path) === local.path) return [local.path];
	if (local !== undefined && resolve(path) === dirname(local.path))
		return [...new Set([...listConfigFiles(dirname(local.path), { format, compat, warn }), local.path])].sort();

	try {
		if (!statSync(path).isDirectory()) {
			if (!compat || format !== undefined || hasKnownExtension(path)) return [path];
			warn(`${path} is skipped: its name does not end in .hcl or .json; rename it, or set -config-format`);
			return [];
		}

		return readdirSync(path)
			.sort()
			.map((name) => join(path, name))
			.filter((file) => isConfigFile(file, format, warn));
	} catch (error) {
		throw unreadableError(path, error);
	}
}

/**
 * Returns whether a file in a directory is part of the configuration. As in Consul, hidden files count if they have the
 * right extension.
 */
function isConfigFile(file: string, format: Format | undefined, warn: (text: string) => void): boolean {
	const name = file.slice(file.lastIndexOf("/") + 1);
	const stats = statSync(file, { throwIfNoEntry: false });
	if (stats === undefined) {
		// The file is a dangling symlink. Emacs creates one (`.#name`) as a lock while a file is being edited, so skip
		// those.
		if (name.startsWith(".#")) return false;
		throw new Error(`${file} is a link to ${linkTarget(file)}, which does not exist; delete the link`);
	}
	if (stats.isDirectory()) return false;

	const reason = reasonToSkip(name, stats.isFile(), format);
	if (reason !== undefined) warn(`${file} is skipped: ${reason}`);
	return reason === undefined;
}

function reasonToSkip(name: string, isRegularFile: boolean, format: Format | undefined): string | undefined {
	if (!isRegularFile) return "it is not a regular file";
	if (name.startsWith("._")) return "it is a macOS metadata file";
	if (format === undefined && !hasKnownExtension(name))
		return "its name does not end in .hcl or .json; rename it, or set -config-format";
	return undefined;
}

function linkTarget(file: string): string {
	try {
		return readlinkSync(file);
	} catch {
		return "a file";
	}
}

function hasKnownExtension(name: string): boolean {
	return name.endsWith(".json") || name.endsWith(".hcl");
}

function readText(file: string): string {
	try {
		return readTextFileSync(file, { maxBytes: fileBytesMax });
	} catch (error) {
		throw unreadableError(file, error);
	}
}

function unreadableError(path: string, error: unknown): DiscoError {
	// Errors about a file's content already name the file.
	if (error instanceof DiscoError) return new DiscoError("CONFIG_UNREADABLE", errorMessage(error), { cause: error });
	const reason = errorCode(error) === "ENOENT" ? "it does not exist" : errorMessage(error);
	return new DiscoError("CONFIG_UNREADABLE", `failed to read the configuration ${path}: ${reason}`);
}
