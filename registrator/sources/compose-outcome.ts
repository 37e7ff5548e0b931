import { DiscoError, type ErrorCode } from "../../lib/errors.ts";
import { plainYaml, readYamlDocuments } from "../../lib/yaml/index.ts";
import { moveTagsToKeys } from "./compose/merge-tags.ts";
import { readProject } from "./compose/project.ts";
import { brokenDeclaration, type Declaration, parseDeclaration } from "./declaration.ts";
import { fileVersion, ignoreMissingFile, readText } from "./read-file.ts";

/** The files of a Compose project, and the environment variables to interpolate into them. */
export interface ComposeRequest {
	readonly paths: readonly string[];
	readonly environment: Readonly<Record<string, string | undefined>>;
}

/** A `DiscoError` as plain data, so that it can be passed between threads. */
export interface SerializedError {
	readonly code: ErrorCode;
	readonly message: string;
}

/** The result of reading a Compose project, as plain data that a worker thread can return. */
export interface ComposeOutcome {
	/** The version of each file that was read (see `fileVersion`), by path. */
	readonly versions: ReadonlyMap<string, string>;
	/**
	 * The error if the whole project cannot be read. Otherwise one element per service, which may hold that service's
	 * error.
	 */
	readonly result:
		| SerializedError
		| readonly (
				| Exclude<Declaration, { readonly problem: DiscoError }>
				| { readonly id: string; readonly name: string; readonly problem: SerializedError }
		  )[];
}

/** Reads a project. This can block the thread for seconds. */
export async function readComposeOutcome(request: ComposeRequest): Promise<ComposeOutcome> {
	const versions = new Map<string, string>();
	// Read each file only once, so that the recorded version matches the text that was parsed.
	const texts = new Map<string, Promise<string>>();
	const read = async (path: string) => {
		const text = texts.get(path) ?? readText(path);
		texts.set(path, text);
		versions.set(path, await fileVersion(text));
		return text;
	};

	try {
		const declared = await readDeclarations(request, read);
		return {
			versions,
			result: declared.map((each) => ("problem" in each ? { ...each, problem: serializeError(each.problem) } : each)),
		};
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		return { versions, result: serializeError(error) };
	}
}

function serializeError({ code, message }: DiscoError): SerializedError {
	return { code, message };
}

async function readDeclarations(
	{ paths, environment }: ComposeRequest,
	read: (path: string) => Promise<string>,
): Promise<Declaration[]> {
	const { name: project, services } = await readProject(paths, environment, {
		readText: read,
		readOptionalText: (path) => ignoreMissingFile(read(path)),
		parse: (text, path) => readYamlDocuments(moveTagsToKeys(text), { name: path }).map(plainYaml),
	});

	return services.map(({ path, name, fields: declared, problem }) => {
		// This is the name that Compose gives to the service's first container.
		const container = `${project}-${name}-1`;
		// This is the name that Compose gives to an image that it builds.
		const image = declared["image"] ?? `${project}-${name}`;
		if (problem === undefined) return parseDeclaration(container, { ...declared, image }, `${path}: services: ${name}`);

		const containerName = declared["container_name"];
		return brokenDeclaration(container, typeof containerName === "string" ? containerName : undefined, path, problem);
	});
}
