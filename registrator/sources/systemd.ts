import { DiscoError } from "../../lib/errors.ts";
import { controlEscapes } from "../../lib/text/escapes.ts";
import { brokenDeclaration, type Declaration, parseDeclaration } from "./declaration.ts";

/** A unit in the output of `systemctl show`. */
interface Unit {
	/** Name of the unit, such as `web@8080.service`. */
	readonly id: string;
	readonly active: boolean;
	/** The unit's variables as systemctl prints them: `KEY=value` words, with specifiers already expanded. */
	readonly environment: string;
}

/** Properties to request for each unit. */
export const unitProperties = ["Id", "ActiveState", "Environment"] as const;

/**
 * Converts the active units in the output of `systemctl show --property=Id,ActiveState,Environment` to declarations of
 * containers on the host network. `where` is the prefix for error messages.
 *
 * systemd does not know a unit's ports, so they are taken from the names of variables such as `SERVICE_8080_NAME`. A
 * unit is included only if it has such a variable, or sets `SERVICE_REGISTER`. By default, a service is named after its
 * unit, or after the template if the unit is a template instance.
 */
export function parseSystemdDeclarations(output: string, where: string): Declaration[] {
	return parseUnits(output, where)
		.filter(({ active }) => active)
		.flatMap(({ id, environment: rawEnvironment }) => {
			const name = id.replace(/\.service$/, "");
			const environment = splitWords(rawEnvironment);
			if (environment === undefined) {
				const problem = invalid(`${where}: ${id}: Environment: a value is not valid UTF-8`);
				return [brokenDeclaration(name, undefined, where, problem)];
			}

			const expose = portsFromVariables(environment);
			if (expose.length === 0 && !environment.some((each) => /^SERVICE_REGISTER=/.test(each))) return [];

			// The image name is the default service name. For the template instance `web@8080`, that is `web`.
			const image = name.replace(/@.*$/, "");
			return [parseDeclaration(name, { image, environment, expose, network_mode: "host" }, `${where}: ${id}`)];
		});
}

function portsFromVariables(environment: readonly string[]): string[] {
	const ports = environment.flatMap((variable) => {
		const match = /^SERVICE_(\d+)_(?:(TCP|UDP|SCTP)_)?/.exec(variable);
		return match === null ? [] : [`${match[1]}/${(match[2] ?? "tcp").toLowerCase()}`];
	});
	return [...new Set(ports)];
}

/**
 * Parses the output into units, which are separated by empty lines. Some versions of systemd do not escape line breaks,
 * so a quoted value can span several lines, and an empty line inside it is not a separator.
 */
function parseUnits(output: string, where: string): Unit[] {
	const units: Unit[] = [];
	let properties = new Map<string, string>();
	const finishUnit = () => {
		const id = properties.get("Id");
		const state = properties.get("ActiveState");
		if (properties.size > 0 && (id === undefined || state === undefined)) {
			throw invalid(`${where}: the output of systemctl is not a list of units`);
		}

		if (id !== undefined) {
			const active = state === "active" || state === "reloading";
			units.push({ id, active, environment: properties.get("Environment") ?? "" });
		}
		if (properties.size > 0) properties = new Map();
	};

	let line = "";
	let isInQuotes = false;
	for (const part of output.split("\n")) {
		line = isInQuotes ? `${line}\n${part}` : part;
		if (hasOddQuotes(part)) isInQuotes = !isInQuotes;
		if (isInQuotes) continue;

		const equals = line.indexOf("=");
		if (line === "") finishUnit();
		else if (equals > 0) properties.set(line.slice(0, equals), line.slice(equals + 1));
		else throw invalid(`${where}: systemctl printed "${line.slice(0, 100)}" instead of a property`);
	}

	if (isInQuotes) throw invalid(`${where}: a quoted value is missing its closing quote`);
	finishUnit();
	return units;
}

/**
 * Returns whether a line has an odd number of unescaped quotes, which means that it opens or closes a multi-line value.
 */
function hasOddQuotes(line: string): boolean {
	if (!line.includes('"')) return false;
	const unescapedQuotes = line.replace(/\\./gs, "").match(/"/g) ?? [];
	return unescapedQuotes.length % 2 === 1;
}

/**
 * Splits a list in systemd's output into words. Returns undefined if any word is not valid UTF-8.
 *
 * A word that needs quoting is wrapped in `"`. Inside the quotes, `" \ $` and the backtick are escaped with a
 * backslash, control characters are written as in C (`\n`), and other non-text bytes are written as three octal digits.
 */
function splitWords(text: string): string[] | undefined {
	const words = (text.match(/"(?:[^"\\]|\\.)*"|\S+/gs) ?? []).map((word) =>
		/^"(?:[^"\\]|\\.)*"$/s.test(word) ? decodeEscapes(word.slice(1, -1)) : word,
	);
	// Decoding replaces invalid UTF-8 with U+FFFD.
	return words.some((word) => word.includes("\ufffd")) ? undefined : words;
}

function decodeEscapes(text: string): string {
	if (!text.includes("\\")) return text;
	// Work on bytes (as latin1), because several escapes can form one UTF-8 character.
	const bytes = Buffer.from(text)
		.toString("latin1")
		.replaceAll(/\\([0-7]{3}|.)/gs, (_, code: string) =>
			code.length === 3 ? String.fromCharCode(Number.parseInt(code, 8)) : (controlEscapes[code] ?? code),
		);
	return Buffer.from(bytes, "latin1").toString("utf8");
}

function invalid(message: string): DiscoError {
	return new DiscoError("SOURCE_INVALID", message, { retryable: true });
}
