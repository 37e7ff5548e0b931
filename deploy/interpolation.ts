import { readFileSync, statSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { readAssignments } from "../lib/compose/env-file.ts";
import type { CommandIo } from "../lib/terminal/command-io.ts";
import { decodeLossy } from "../lib/text/index.ts";
import { isSecretName } from "./redactor.ts";

type Environment = CommandIo["env"];

/**
 * Returns the variables that Compose may interpolate into the project: those in the environment and in env files.
 * Compose may quote their values in an error, so the caller must redact them.
 */
export function interpolatedVariables(
	env: Environment,
	composeFiles: readonly string[],
	envFiles: readonly string[],
): readonly Environment[] {
	// Paths and Docker's own settings stay visible, because errors would be useless without them.
	const isPrivate = ([name, value]: [string, string | undefined]) => {
		const isDockerSetting = /^(?:DOCKER|COMPOSE)_/.test(name);
		const isPath = value?.startsWith("/") === true;
		return isSecretName(name) || !(isDockerSetting || isPath);
	};

	// Without a file name, Compose also looks for the project in the parent directories.
	const composeFile = composeFiles[0] ?? env["COMPOSE_FILE"]?.split(delimiter)[0];
	const directories = composeFile ? [".", dirname(composeFile)] : withParents(process.cwd());
	const paths = [
		...envFiles,
		...(env["COMPOSE_ENV_FILES"]?.split(",") ?? []),
		...directories.map((directory) => join(directory, ".env")),
	];

	return [Object.fromEntries(Object.entries(env).filter(isPrivate)), ...paths.map(readVariables)];
}

export function withParents(directory: string): readonly string[] {
	const parent = dirname(directory);
	return parent === directory ? [directory] : [directory, ...withParents(parent)];
}

/** Returns the variables of an env file, without expanding them. Like Compose, it stops at the first invalid line. */
export function readVariables(path: string): Environment {
	const variables = new Map<string, string>();
	try {
		const content = statSync(path).isFile() ? decodeLossy(readFileSync(path)) : "";
		for (const { name, text, isLiteral } of readAssignments(content))
			if (text !== undefined) variables.set(name, isLiteral ? text : text.replaceAll("$$", "$"));
	} catch {
		// Compose reports this if it needs the file.
	}
	return Object.fromEntries(variables);
}
