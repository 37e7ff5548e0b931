import { invalid } from "../../../lib/compose/errors.ts";
import { type DiscoError, errorMessage } from "../../../lib/errors.ts";
import { nearest } from "../../../lib/text/nearest.ts";
import { type Fields, isMap } from "./merge.ts";

/** Reads the files of a project. Errors contain the file's name. */
export interface ProjectFiles {
	readText(path: string): Promise<string>;
	/** Like `readText`, but returns undefined if the file does not exist. */
	readOptionalText(path: string): Promise<string | undefined>;
	/** Returns each document in a YAML text. `path` is used in error messages. */
	parse(text: string, path: string): readonly unknown[];
}

/** A service as read from its files, with all variables expanded, or the reason why it cannot be read. */
export interface ProjectService {
	/** The file that contains the service. */
	readonly path: string;
	readonly name: string;
	/** Fields of the service; incomplete if there is a `problem`. */
	readonly fields: Fields;
	readonly problem?: DiscoError;
}

/** Returns the top-level map of each YAML document in a file. */
export async function readDocuments(path: string, files: ProjectFiles): Promise<readonly Fields[]> {
	const text = await files.readText(path);
	const documents = withPathInErrors(path, () => files.parse(text, path)).filter(
		(document) => document !== null && document !== undefined,
	);
	if (documents.length === 0) throw invalid(`${path} is empty`);

	return documents.map((document) => {
		if (!isMap(document)) throw invalid(`${path} must be a map with the key "services"`);
		checkTopLevelKeys(path, document);
		return document;
	});
}

const topLevelKeys = ["services", "include", "name", "version", "networks", "volumes", "secrets", "configs", "models"];

/**
 * Rejects unknown top-level keys in a file that has neither `services` nor `include`. Otherwise a misspelled `services`
 * would look like a project without services.
 */
function checkTopLevelKeys(path: string, document: Fields): void {
	if ("services" in document || "include" in document) return;

	const unknown = Object.keys(document).filter((key) => !topLevelKeys.includes(key) && !key.startsWith("x-"));
	const [first] = unknown;
	if (first === undefined) return;

	// Version 1 of the Compose format had its services at the top level.
	const isVersion1Format = unknown.some(
		(key) => isMap(document[key]) && ("image" in document[key] || "build" in document[key]),
	);
	if (isVersion1Format) throw invalid(`${path}: unknown key "${first}"; put the services under the key "services"`);

	const suggestion = nearest(first, topLevelKeys);
	const advice =
		suggestion === undefined
			? `expected ${topLevelKeys.join(", ")} or a key that begins with x-`
			: `did you mean "${suggestion}"?`;
	throw invalid(`${path}: unknown key "${first}"; ${advice}`);
}

/** Calls `read` and adds the file's name to its errors. */
export function withPathInErrors<Result>(path: string, read: () => Result): Result {
	try {
		return read();
	} catch (error) {
		const [line = ""] = errorMessage(error).split("\n");
		throw invalid(line.startsWith(path) ? line : `${path}: ${line}`, error);
	}
}
