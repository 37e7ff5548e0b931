import { existsSync } from "node:fs";
import type { AgentServiceRegistration } from "../../../lib/api/index.ts";
import { shellWord } from "../../../lib/api/verdict/shell-word.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { readFragments, type ServiceDefinition, serviceFieldsOf } from "../../config/index.ts";
import { writtenService } from "../../registration/index.ts";

/** A service from a file, with its token. */
export interface FileService {
	readonly registration: AgentServiceRegistration;
	readonly token: string;
}

/** Fails if a word is not a file or folder. Many users give a service's name instead; `flag` is the option for that. */
export function requireFiles(paths: readonly string[], flag: string): void {
	for (const path of paths) {
		if (!existsSync(path)) {
			throw new DiscoError(
				"FILE_UNREADABLE",
				`no file or folder ${path} exists; for a service write ${flag} ${shellWord(path)}`,
			);
		}
	}
}

/**
 * Reads the services in files and folders (`service` and `services`, HCL or JSON). Errors: those of the configuration's reader, and
 * `SERVICE_INVALID` for a service without a name.
 */
export function servicesFromFiles(paths: readonly string[], warn: (text: string) => void): readonly FileService[] {
	return paths.flatMap((path) =>
		fragmentsOf(path, warn)
			.flatMap((fragment) => [...(fragment.service ?? []), ...(fragment.services ?? [])])
			.map((definition) => {
				const { name = "", token = "" } = definition;
				if (name === "") throw new DiscoError("SERVICE_INVALID", `${path}: a service has no name; set name`);
				return { registration: { ...fieldsOf(definition, `${path}: service "${name}"`), Name: name }, token };
			}),
	);
}

function fieldsOf(definition: ServiceDefinition, where: string): Readonly<Record<string, unknown>> {
	try {
		return writtenService(serviceFieldsOf(definition));
	} catch (error) {
		throw new DiscoError("SERVICE_INVALID", `${where}: ${errorMessage(error)}`, { cause: error });
	}
}

function fragmentsOf(path: string, warn: (text: string) => void): ReturnType<typeof readFragments> {
	try {
		return readFragments(path, undefined, warn);
	} catch (error) {
		// The file has a request body for the API, without the block that configuration files need.
		if (!/unknown key "(?:name|id|port)"/i.test(errorMessage(error))) throw error;
		throw new DiscoError(
			"SERVICE_INVALID",
			`${errorMessage(error)}\nWrite the service inside of service { ... }, or {"service": {...}} in JSON`,
		);
	}
}
