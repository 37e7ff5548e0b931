import { readFileSync } from "node:fs";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { writeFileAtomic } from "../../lib/node/atomic-file.ts";
import type { Value, Variables } from "../variables/environment.ts";

/** Maximum size of a cache file; a larger file was not written by disco-env. */
const fileBytesMax = 64 * 1024 * 1024;

interface CacheFile {
	readonly version: 1;
	/** IDs of the sources. A cache that was written for other sources is rejected. */
	readonly sources: readonly string[];
	/** Each variable as `[name, value]`, or as `[name, { base64 }]` if the value is not valid UTF-8. */
	readonly variables: readonly (readonly [string, string] | readonly [string, { readonly base64: string }])[];
}

/**
 * Saves the sources' variables, so that the command can start while the agent is unavailable. Only the file's owner can
 * read it. File system errors are passed through.
 */
export async function writeCache(path: string, sources: readonly string[], variables: Variables): Promise<void> {
	const file: CacheFile = {
		version: 1,
		sources,
		variables: [...variables].map(([name, value]) =>
			typeof value === "string" ? [name, value] : [name, { base64: Buffer.from(value).toString("base64") }],
		),
	};
	await writeFileAtomic(path, `${JSON.stringify(file)}\n`, { mode: 0o600 });
}

/**
 * Returns the variables that `writeCache` saved for these sources, or undefined if the file does not exist.
 * Without `sources`, it accepts the cache of any sources. Error: `CACHE_INVALID`.
 */
export function readCache(path: string, sources?: readonly string[]): Variables | undefined {
	let file: CacheFile;
	try {
		const bytes = readFileSync(path);
		if (bytes.length > fileBytesMax) throw new Error(`it is larger than ${fileBytesMax} bytes`);
		file = JSON.parse(bytes.toString("utf8")) as CacheFile;
		if (file?.version !== 1 || !Array.isArray(file.sources) || !Array.isArray(file.variables)) {
			throw new Error("it was not written by disco-env");
		}
	} catch (error) {
		if (errorCode(error) === "ENOENT") return undefined;
		throw new DiscoError("CACHE_INVALID", `cannot read cache ${path}: ${errorMessage(error)}; delete the file`, {
			cause: error,
		});
	}

	const hasSameSources =
		sources === undefined || [...file.sources].sort().join("\n") === [...sources].sort().join("\n");
	if (!hasSameSources) {
		throw new DiscoError(
			"CACHE_INVALID",
			`cache ${path} was written for other sources; use a separate file for each set of sources`,
		);
	}

	return new Map(file.variables.map(([name, value]): [string, Value] => [name, decodeValue(value, path)]));
}

function decodeValue(value: unknown, path: string): Value {
	if (typeof value === "string") return value;
	const base64 = (value as { readonly base64?: unknown } | null)?.base64;
	if (typeof base64 === "string") return Buffer.from(base64, "base64");
	throw new DiscoError(
		"CACHE_INVALID",
		`cache ${path} is corrupt: a value is neither text nor base64; delete the file`,
	);
}
