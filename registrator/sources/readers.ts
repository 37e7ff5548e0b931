import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { withoutPause } from "../../lib/async/steps.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type Json, parseFirstJson } from "../../lib/json/index.ts";
import { decodeText } from "../../lib/text/index.ts";
import { unknownName } from "../reconcile/types.ts";
import { createComposeReader } from "./compose-reader.ts";
import { brokenDeclaration, type Declaration, parseDeclaration } from "./declaration.ts";
import { expectObject } from "./declared.ts";
import { firstLine, readText, unreadableError } from "./read-file.ts";
import type { SourceOption } from "./source-option.ts";
import { parseSystemdDeclarations, unitProperties } from "./systemd.ts";

/**
 * Returns everything that a source currently declares. If the source as a whole cannot be read, it fails with
 * `SOURCE_INVALID` or `SOURCE_UNREADABLE`, and the existing registrations stay unchanged.
 */
export type Reader = () => Promise<readonly Declaration[]>;

type Environment = Readonly<Record<string, string | undefined>>;

/** A command fails if it runs longer or prints more than these limits allow. */
const commandMsMax = 10_000;
const outputBytesMax = 4 * 1024 * 1024;

/** Creates the reader for a source other than Docker. */
export function createSourceReader(
	source: Exclude<SourceOption, { readonly kind: "docker" }>,
	environment: Environment,
): Reader {
	switch (source.kind) {
		case "compose":
			return createComposeReader(() => composePaths(source.path), environment);
		case "dir":
			return createDirReader(source.path);
		case "exec":
			return () => readCommand(source.command);
		case "systemd":
			return () => readSystemd(source.pattern, environment);
	}
}

/**
 * Splits a colon-separated list of paths, as in `COMPOSE_FILE`. If a file with exactly this name exists, it is treated
 * as a single path.
 */
function composePaths(path: string): readonly string[] {
	return path.includes(":") && !existsSync(path) ? path.split(":").filter((part) => part !== "") : [path];
}

/**
 * Reads each `*.json` file in a directory as one service, named after the file. A corrupt file affects only its own
 * service.
 */
function createDirReader(dir: string): Reader {
	/** The last known name of each file's container. */
	const containerNameByPath = new Map<string, string>();

	const readOne = async (path: string): Promise<Declaration> => {
		const name = basename(path, ".json");
		let text = "";
		try {
			text = await readText(path);
			const declaration = parseDeclaration(name, await parseSourceJson(path, text), path);
			if (!("problem" in declaration)) containerNameByPath.set(path, declaration.id);
			return declaration;
		} catch (error) {
			// The container's name is needed to keep its registrations. If the file has never been read successfully but
			// seems to set `container_name`, the name could be anything.
			const fallbackName = text.includes('"container_name"') ? unknownName : undefined;
			return brokenDeclaration(name, containerNameByPath.get(path) ?? fallbackName, path, error);
		}
	};

	return async () => {
		const names = await readdir(dir).catch((error: unknown) => {
			throw unreadableError(dir, error);
		});
		const files = names.filter((name) => name.endsWith(".json") && !name.startsWith(".")).sort();
		return Promise.all(files.map((name) => readOne(join(dir, name))));
	};
}

/** Reads the output of a command, which must be a JSON object that maps names to services. */
async function readCommand(command: string): Promise<Declaration[]> {
	const where = `-source exec=${command}`;
	const output = await captureOutput("/bin/sh", ["-c", command], where);
	const services = expectObject(await parseSourceJson(where, output), where, "must print a JSON object");
	return Object.entries(services).map(([name, service]) => parseDeclaration(name, service, `${where}: ${name}`));
}

/** Reads all active units that `systemctl` (found in PATH) lists for the pattern. */
async function readSystemd(pattern: string, environment: Environment): Promise<Declaration[]> {
	const where = "-source systemd";
	const args = ["show", `--property=${unitProperties.join(",")}`, "--", pattern];
	return parseSystemdDeclarations(
		await captureOutput("systemctl", args, where, { ...environment, SYSTEMD_COLORS: "0" }),
		where,
	);
}

/** Messages for programs that a source needs but that are not installed. */
const missingProgramMessages: Readonly<Record<string, string>> = {
	"/bin/sh": "/bin/sh was not found; on Windows, run disco-registrator in WSL",
	systemctl: "systemctl was not found; this source needs systemd",
};

/**
 * Returns a clearer error for a failed command. Node's own message is just the command line, followed by the command's
 * output on the next lines.
 */
function explainCommandError(program: string, error: unknown): unknown {
	const { code, killed, stderr } = error as {
		readonly code?: unknown;
		readonly killed?: boolean;
		readonly stderr?: Buffer;
	};

	if (code === "ENOENT") return new Error(missingProgramMessages[program] ?? `${program} was not found`);
	if (code === "ERR_CHILD_PROCESS_STDIO_MAXBUFFER") return new Error(`printed more than ${outputBytesMax} bytes`);
	if (killed === true) return new Error(`timed out after ${commandMsMax / 1000} s`);
	if (typeof code !== "number") return error;

	const lastStderrLine = stderr?.toString("utf8").trim().split("\n").at(-1)?.trim() ?? "";
	return new Error(`failed with exit code ${code}${lastStderrLine && `: ${lastStderrLine}`}`);
}

/** Runs a program and returns its standard output. Error: `SOURCE_UNREADABLE`. */
async function captureOutput(
	program: string,
	args: readonly string[],
	where: string,
	environment?: Environment,
): Promise<string> {
	try {
		const { stdout } = await promisify(execFile)(program, args, {
			timeout: commandMsMax,
			maxBuffer: outputBytesMax,
			encoding: "buffer",
			...(environment === undefined ? {} : { env: environment }),
		});
		return decodeText(stdout, where);
	} catch (error) {
		throw unreadableError(where, explainCommandError(program, error));
	}
}

async function parseSourceJson(where: string, text: string): Promise<unknown> {
	try {
		const value = JSON.parse(text) as unknown;
		// `JSON.parse` can round integers of 16 or more digits, so use a parser that keeps them exact.
		return /\d{16}/.test(text) ? toPlainValue(parseFirstJson(text)) : value;
	} catch (error) {
		const message = (await describeSyntaxError(text, where)) ?? `${where}: ${firstLine(error)}`;
		throw new DiscoError("SOURCE_INVALID", message, { cause: error, retryable: true });
	}
}

/**
 * Describes a syntax error in a JSON object with its line, cause and remedy, which Node's own message lacks. It uses
 * the configuration file parser, which also reads JSON. Returns undefined if the text is not an object or if that
 * parser accepts it.
 */
async function describeSyntaxError(text: string, where: string): Promise<string | undefined> {
	if (!text.trimStart().startsWith("{")) return undefined;
	const { readConfig } = await import("../../lib/hcl/index.ts");
	try {
		withoutPause(readConfig(text, where));
		return undefined;
	} catch (error) {
		return firstLine(error);
	}
}

/**
 * Converts the result of `parseFirstJson`, in which objects are `Map`s and long integers are exact, to plain objects
 * and arrays.
 */
function toPlainValue(value: Json): unknown {
	if (value instanceof Map)
		return Object.fromEntries([...value].map(([key, each]) => [key, toPlainValue(each as Json)]));
	return Array.isArray(value) ? value.map(toPlainValue) : value;
}
