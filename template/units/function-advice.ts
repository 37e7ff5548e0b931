import { nearest } from "../../lib/text/nearest.ts";
import { functionNames } from "../functions/index.ts";

/** The consul-template functions that we do not support, each with the reason. */
const notSupported: Readonly<Record<string, string>> = {
	...withReason("partitions and peers are not supported", ["partitions", "exportedServices", "importedServices"]),
};

function withReason(reason: string, names: readonly string[]): Readonly<Record<string, string>> {
	return Object.fromEntries(names.map((name) => [name, reason]));
}

const normalizeName = (name: string) => name.replaceAll("_", "").toLowerCase();

/** Extends an error about an unknown function with the reason why it is unsupported, or with a suggested correction. */
export async function withFunctionAdvice(message: string): Promise<string> {
	const [, name] = /function "([^"]+)" not defined$/.exec(message) ?? [];
	if (name === undefined) return message;
	if (Object.hasOwn(notSupported, name)) return `${message}: ${notSupported[name]}`;

	const known = await functionNames();
	const suggestion =
		known.find((candidate) => normalizeName(candidate) === normalizeName(name) || candidate === `sprig_${name}`) ??
		nearest(name, known);
	return suggestion === undefined ? message : `${message}; did you mean ${suggestion}?`;
}
