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
import { composeReader } from "./compose-reader.ts";
import { brokenDeclaration, type Declaration, declarationOf } from "./declaration.ts";
import { fields } from "./declared.ts";
import { firstLine, readText, unreadable } from "./read-file.ts";
import type { SourceOption } from "./source-option.ts";
import { declarationsOfUnits, shownProperties } from "./systemd.ts";

/**
 * Returns everything that a source currently declares. Errors: `SOURCE_INVALID` and `SOURCE_UNREADABLE`, which name the file, if
 * the source as a whole cannot be read. The registrations then do not change.
 */
export type Reader = () => Promise<readonly Declaration[]>;

type Environment = Readonly<Record<string, string | undefined>>;

/** Limits for a command's duration and output; beyond them it has failed. */
const commandMsMax = 10_000;
const outputBytesMax = 4 * 1024 * 1024;

/** Reads a source other than Docker. */
export function readerOf(source: Exclude<SourceOption, { readonly kind: "docker" }>, environment: Environment): Reader {
	switch (source.kind) {
		case "compose":
			return composeReader(() => composePaths(source.path), environment);
		case "dir":
			return dirReader(source.path);
		case "exec":
			return () => readCommand(source.command);
		case "systemd":
			return () => readSystemd(source.pattern, environment);
	}
}

/** Splits several paths, which are written as in `COMPOSE_FILE`. If a file with this whole name exists, it is a single path. */
function composePaths(path: string): readonly string[] {
	return path.includes(":") && !existsSync(path) ? path.split(":").filter((part) => part !== "") : [path];
}

/** Reads every `*.json` file in a folder as one service with the file's name. A damaged file affects only its own service. */
function dirReader(dir: string): Reader {
	/** The last known name of each file's container. */
	const containers = new Map<string, string>();
	const readOne = async (path: string): Promise<Declaration> => {
		const name = basename(path, ".json");
		let text = "";
		try {
			text = await readText(path);
			const declaration = declarationOf(name, await parsedJson(path, text), path);
			if (!("problem" in declaration)) containers.set(path, declaration.id);
			return declaration;
		} catch (error) {
			const known = containers.get(path) ?? (text.includes('"container_name"') ? unknownName : undefined);
			return brokenDeclaration(name, known, path, error);
		}
	};
	return async () => {
		const names = await readdir(dir).catch((error: unknown) => {
			throw unreadable(dir, error);
		});
		const files = names.filter((name) => name.endsWith(".json") && !name.startsWith(".")).sort();
		return Promise.all(files.map((name) => readOne(join(dir, name))));
	};
}

/** Reads the output of a command, which must be a JSON object with services by name. */
async function readCommand(command: string): Promise<Declaration[]> {
	const where = `-source exec=${command}`;
	const output = await printed("/bin/sh", ["-c", command], where);
	const services = fields(await parsedJson(where, output), where, "must print a JSON object");
	return Object.entries(services).map(([name, service]) => declarationOf(name, service, `${where}: ${name}`));
}

/** Reads all active units that `systemctl` (found in PATH) lists for the pattern. */
async function readSystemd(pattern: string, environment: Environment): Promise<Declaration[]> {
	const where = "-source systemd";
	const words = ["show", `--property=${shownProperties.join(",")}`, "--", pattern];
	return declarationsOfUnits(await printed("systemctl", words, where, { ...environment, SYSTEMD_COLORS: "0" }), where);
}

/** Messages for programs that a source needs but that are not installed. */
const missing: Readonly<Record<string, string>> = {
	"/bin/sh": "/bin/sh was not found; on Windows, run disco-registrator in WSL",
	systemctl: "systemctl was not found; this source needs systemd",
};

/**
 * Returns a better error for a failed command, because Node's message contains only the command line and, on further lines, the
 * command's output.
 */
function commandProblem(program: string, error: unknown): unknown {
	const { code, killed, stderr } = error as {
		readonly code?: unknown;
		readonly killed?: boolean;
		readonly stderr?: Buffer;
	};
	if (code === "ENOENT") return new Error(missing[program] ?? `${program} was not found`);
	if (code === "ERR_CHILD_PROCESS_STDIO_MAXBUFFER") return new Error(`printed more than ${outputBytesMax} bytes`);
	if (killed === true) return new Error(`did not end within ${commandMsMax / 1000} s`);
	if (typeof code !== "number") return error;
	const said = stderr?.toString("utf8").trim().split("\n").at(-1)?.trim() ?? "";
	return new Error(`failed with exit code ${code}${said && `: ${said}`}`);
}

async function printed(
	program: string,
	words: readonly string[],
	where: string,
	environment?: Environment,
): Promise<string> {
	try {
		const { stdout } = await promisify(execFile)(program, words, {
			timeout: commandMsMax,
			maxBuffer: outputBytesMax,
			encoding: "buffer",
			...(environment === undefined ? {} : { env: environment }),
		});
		return decodeText(stdout, where);
	} catch (error) {
		throw unreadable(where, commandProblem(program, error));
	}
}

async function parsedJson(where: string, text: string): Promise<unknown> {
	try {
		const value = JSON.parse(text) as unknown;
		return /\d{16}/.test(text) ? withAllDigits(parseFirstJson(text)) : value;
	} catch (error) {
		const message = (await mistakeIn(text, where)) ?? `${where}: ${firstLine(error)}`;
		throw new DiscoError("SOURCE_INVALID", message, { cause: error, retryable: true });
	}
}

/** Returns the line, the cause and advice for an error in a JSON object, which Node's own message does not contain. */
async function mistakeIn(text: string, where: string): Promise<string | undefined> {
	if (!text.trimStart().startsWith("{")) return undefined;
	const { readConfig } = await import("../../lib/hcl/index.ts");
	try {
		withoutPause(readConfig(text, where));
		return undefined;
	} catch (error) {
		return firstLine(error);
	}
}

/** Converts a value to the form that `JSON.parse` returns, but keeps all digits of long integers. */
function withAllDigits(value: Json): unknown {
	if (value instanceof Map)
		return Object.fromEntries([...value].map(([key, each]) => [key, withAllDigits(each as Json)]));
	return Array.isArray(value) ? value.map(withAllDigits) : value;
}
