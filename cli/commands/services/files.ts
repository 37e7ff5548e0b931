import { existsSync } from "node:fs";
import {
	type CheckDefinition,
	readFragments,
	type ServiceDefinition,
	toCheckFields,
	toServiceFields,
	UnknownKeysError,
} from "../../../agent/config/index.ts";
import { toApiCheck, toApiService } from "../../../agent/registration/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { shellWord } from "../../../lib/text/shell.ts";
import type { AgentCheckRegistration, AgentServiceRegistration } from "../../../protocol/api/index.ts";
import { type CommandIo, isCompatible } from "../../command.ts";

/** A service from a file, with its token. */
export interface FileService {
	readonly registration: AgentServiceRegistration;
	readonly token: string;
}

/** A check that a file defines outside of any service. Without `ServiceID`, it belongs to the node. */
interface FileCheck {
	readonly id: string;
	readonly registration: AgentCheckRegistration;
	readonly token: string;
}

export interface FileDefinitions {
	readonly services: readonly FileService[];
	readonly checks: readonly FileCheck[];
}

/** Returns the request options for using a definition's own token, if it has one. */
export function tokenOptions(token: string): { readonly token?: string } {
	return token === "" ? {} : { token };
}

/**
 * Throws if an argument is not an existing file or directory. Users often pass a service's name or ID by mistake, so
 * the error suggests using `flag` (such as `-name`) instead.
 */
export function requireFiles(paths: readonly string[], flag: string): void {
	for (const path of paths) {
		if (!existsSync(path)) {
			throw new DiscoError(
				"FILE_UNREADABLE",
				`no such file or directory: ${path}; to specify a service, use ${flag} ${shellWord(path)}`,
			);
		}
	}
}

const definitionKeys = ["service", "services", "check", "checks"];

/**
 * Reads the services and checks from files and directories (HCL or JSON), and warns about anything else in them. With
 * DISCO_COMPAT=1, it reads only the services, like Consul. Errors: those of the configuration reader, and
 * `SERVICE_INVALID`.
 */
export function readDefinitions(paths: readonly string[], io: CommandIo): FileDefinitions {
	const warn = (text: string) => io.stderr(`Warning: ${text}\n`);
	const services: FileService[] = [];
	const checks: FileCheck[] = [];
	const emptyPaths: string[] = [];

	for (const path of paths) {
		const countBefore = services.length + checks.length;
		for (const fragment of loadFragments(path, warn)) {
			services.push(
				...[...(fragment.service ?? []), ...(fragment.services ?? [])].map((each) => toFileService(each, path)),
			);
			if (isCompatible(io)) continue;
			checks.push(...[...(fragment.check ?? []), ...(fragment.checks ?? [])].map((each) => toFileCheck(each, path)));

			const ignored = Object.keys(fragment).filter((key) => !definitionKeys.includes(key));
			if (ignored.length > 0)
				warn(`${path}: ignored ${ignored.join(", ")}, because this command reads only services and checks`);
		}
		if (services.length + checks.length === countBefore) emptyPaths.push(path);
	}

	if (emptyPaths.length > 0) {
		const problem = `no service is defined in ${emptyPaths.join(", ")}`;
		if (emptyPaths.length === paths.length && !isCompatible(io))
			throw new DiscoError(
				"SERVICE_INVALID",
				`${problem}; expected a block such as service { name = "web", port = 80 }`,
			);
		warn(problem);
	}
	return { services, checks };
}

function toFileService(definition: ServiceDefinition, path: string): FileService {
	const { name = "", token = "" } = definition;
	if (name === "") throw new DiscoError("SERVICE_INVALID", `${path}: a service has no name; set its name field`);
	return { registration: { ...toRegistrationFields(definition, `${path}: service "${name}"`), Name: name }, token };
}

function toFileCheck(definition: CheckDefinition, path: string): FileCheck {
	const fields = toCheckFields(definition);
	const id = fields.ID || fields.CheckID || fields.Name;
	if (!id) throw new DiscoError("SERVICE_INVALID", `${path}: a check has no name; set its name field`);

	const registration = { ...toApiCheck(fields), Name: fields.Name || id } as AgentCheckRegistration;
	return { id, registration, token: fields.Token ?? "" };
}

function toRegistrationFields(definition: ServiceDefinition, errorPrefix: string): Readonly<Record<string, unknown>> {
	try {
		return toApiService(toServiceFields(definition));
	} catch (error) {
		throw new DiscoError("SERVICE_INVALID", `${errorPrefix}: ${errorMessage(error)}`, { cause: error });
	}
}

function loadFragments(path: string, warn: (text: string) => void): ReturnType<typeof readFragments> {
	try {
		return readFragments(path, undefined, warn);
	} catch (error) {
		// An unknown top-level key such as `name` means that the file holds an API request body, without the enclosing
		// `service` block that configuration files need. Add a hint in that case.
		const isRequestBody =
			error instanceof UnknownKeysError && error.keys.some((key) => /^(?:name|id|port)$/i.test(key));
		if (!isRequestBody) throw error;

		throw new DiscoError(
			"SERVICE_INVALID",
			`${errorMessage(error)}\nWrap the definition in service { ... }, or {"service": {...}} in JSON`,
		);
	}
}
