import { type Assignment, readAssignments } from "../../../lib/compose/env-file.ts";
import { interpolate, type Lookup } from "../../../lib/compose/variables.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { decodeText } from "../../../lib/text/index.ts";
import type { KvEntry } from "../../../protocol/kv-export.ts";
import type { CommandIo } from "../../command.ts";
import { readDataArgument } from "../../input/data-argument.ts";

const fileBytesMax = 1024 * 1024;
const quotingAdvice = "to keep a dollar sign, put the value in single quotes";

/**
 * Reads the variables of a `.env` file as keys. `source` is the file's path, with or without `@`, or `-` for standard
 * input.
 *
 * Errors: `FILE_*`, `ARGUMENT_INVALID`.
 */
export async function readEnvEntries(source: string, io: CommandIo): Promise<readonly KvEntry[]> {
	const name = source === "-" ? "standard input" : source.replace(/^@/, "");
	const data = await readDataArgument(source === "-" ? source : `@${name}`, io, { maxBytes: fileBytesMax });
	const text = decodeText(data, name);

	try {
		const { variables, warnings } = parseVariables(text, io.env);
		for (const warning of warnings) io.stderr(`Warning: ${name}: ${warning}\n`);
		return [...variables].map(([key, value]) => ({ key, flags: 0n, value: Buffer.from(value) }));
	} catch (error) {
		throw new DiscoError("ARGUMENT_INVALID", `${name}: ${errorMessage(error)}; nothing was written`, { cause: error });
	}
}

/**
 * Parses a `.env` file like Docker Compose, but rejects lines where Compose would drop part of a value. Messages
 * mention only line numbers and keys, and never quote from a value, because even the name after a dollar sign can be
 * part of a password.
 */
export function parseVariables(
	text: string,
	env: CommandIo["env"],
): { readonly variables: ReadonlyMap<string, string>; readonly warnings: readonly string[] } {
	const environment = new Map(Object.entries(env));
	const variables = new Map<string, string>();
	const warnings: string[] = [];
	const lookUp: Lookup = (name) => environment.get(name) ?? variables.get(name);

	for (const assignment of readAssignments(text)) {
		const { name, line, text: rawValue } = assignment;
		const { value, warning } =
			rawValue === undefined ? inheritValue(environment.get(name)) : expandValue(assignment, rawValue, lookUp);

		if (value !== undefined) variables.set(name, value);
		if (warning !== undefined) warnings.push(`line ${line}: ${warning}`);
	}
	return { variables, warnings };
}

interface ResolvedValue {
	readonly value?: string;
	readonly warning?: string;
}

/** Handles a line with a name but no `=`, which takes its value from the environment. */
function inheritValue(value: string | undefined): ResolvedValue {
	if (value !== undefined) return { value };
	return { warning: "skipped, because it has no value; use NAME=value, and put quotes around a multi-line value" };
}

/** Replaces the variables in a value. Fails if part of the value would be lost. */
function expandValue(
	{ name, line, isLiteral, hasTrailingText }: Assignment,
	rawValue: string,
	lookUp: Lookup,
): ResolvedValue {
	const invalidValue = (problem: string) =>
		new DiscoError("ARGUMENT_INVALID", `line ${line}: the value of ${name} ${problem}`);
	if (hasTrailingText)
		throw invalidValue("continues after its closing quote; use a backslash to escape quotes inside the value");
	if (isLiteral) return { value: rawValue };

	// `${NAME}` is clearly meant as a variable. `$NAME` and `$$` also occur in passwords and password hashes, so
	// replacing them causes a warning.
	let mayBeUnintended = rawValue.includes("$$");
	let usesUnsetVariable = false;
	const recordingLookUp: Lookup = (variable, reference) => {
		const found = lookUp(variable);
		mayBeUnintended ||= reference === "bare";
		// A conditional reference, such as `${NAME:-default}`, handles an unset variable itself.
		usesUnsetVariable ||= found === undefined && reference !== "conditional";
		return found;
	};

	let value: string;
	try {
		value = interpolate(rawValue, recordingLookUp);
	} catch {
		// Discard the original error, because it quotes the value, which may be a secret.
		throw invalidValue(`has a variable that is malformed, too long, or required but not set; ${quotingAdvice}`);
	}

	if (usesUnsetVariable) throw invalidValue(`uses a variable that is not set; set the variable or, ${quotingAdvice}`);
	if (!mayBeUnintended) return { value };
	return { value, warning: `$NAME or $$ in the value of ${name} was replaced; ${quotingAdvice}` };
}
