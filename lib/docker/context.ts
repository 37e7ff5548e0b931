import { createHash } from "node:crypto";
import { join } from "node:path";
import { DiscoError, errorMessage } from "../errors.ts";

/** A Docker CLI context other than the default one. */
export interface DockerContext {
	readonly name: string;
	/** The address, in the format of `DOCKER_HOST`. */
	readonly host: string;
	/** The directory that contains the context's certificates, if it has any. */
	readonly certDir: string | undefined;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** The file operations that reading a context requires. */
export interface Files {
	exists(path: string): boolean;
	readText(path: string): string;
}

/** Returns the Docker CLI's configuration directory, or undefined if there is no home directory. */
export function dockerConfigDir(environment: Environment): string | undefined {
	const home = environment["HOME"] || environment["USERPROFILE"];
	return environment["DOCKER_CONFIG"] || (home ? join(home, ".docker") : undefined);
}

/**
 * Returns the context selected by `docker context use`, or undefined for the default context. Throws
 * `DOCKER_CONTEXT_INVALID`.
 */
export function readCurrentContext(environment: Environment, files: Files): DockerContext | undefined {
	const dir = dockerConfigDir(environment);
	const path = dir === undefined ? undefined : join(dir, "config.json");
	if (path === undefined || !files.exists(path)) return undefined;

	const { currentContext: name } = readJson(path, files) as { readonly currentContext?: unknown };
	return typeof name === "string" ? readContext(name, environment, files) : undefined;
}

/** Returns the context with this name, or undefined for the default context. Throws `DOCKER_CONTEXT_INVALID`. */
export function readContext(name: string, environment: Environment, files: Files): DockerContext | undefined {
	if (name === "" || name === "default") return undefined;

	const contexts = join(dockerConfigDir(environment) ?? "", "contexts");
	// The Docker CLI stores each context in a directory that is named after the hash of its name.
	const id = createHash("sha256").update(name).digest("hex");
	const path = join(contexts, "meta", id, "meta.json");
	if (!files.exists(path))
		throw invalidContextError(`Docker has no context "${name}"; run docker context ls to list the contexts`);

	const { Endpoints: endpoints } = readJson(path, files) as {
		readonly Endpoints?: { readonly docker?: { readonly Host?: unknown } };
	};
	const host = endpoints?.docker?.Host;
	if (typeof host !== "string" || host === "") throw invalidContextError(`the Docker context "${name}" has no address`);

	const certDir = join(contexts, "tls", id, "docker");
	return { name, host, certDir: files.exists(certDir) ? certDir : undefined };
}

function readJson(path: string, files: Files): object {
	try {
		const value = JSON.parse(files.readText(path)) as unknown;
		return typeof value === "object" && value !== null ? value : {};
	} catch (error) {
		throw invalidContextError(`cannot read ${path}: ${errorMessage(error)}; set DOCKER_HOST`, error);
	}
}

function invalidContextError(message: string, cause?: unknown): DiscoError {
	return new DiscoError("DOCKER_CONTEXT_INVALID", message, { cause });
}
