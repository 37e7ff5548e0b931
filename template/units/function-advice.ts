import { nearest } from "../../lib/text/nearest.ts";
import { functionNames } from "../functions/index.ts";

const notSupported: Readonly<Record<string, string>> = {
	...named("partitions and peers are not supported", ["partitions", "exportedServices", "importedServices"]),
};

function named(reason: string, names: readonly string[]): Readonly<Record<string, string>> {
	return Object.fromEntries(names.map((name) => [name, reason]));
}

const plain = (name: string) => name.replaceAll("_", "").toLowerCase();

/** Extends an error about an unknown function with the reason why it is unsupported, or with a suggested correction. */
export async function withFunctionAdvice(message: string): Promise<string> {
	const [, name] = /function "([^"]+)" not defined$/.exec(message) ?? [];
	if (name === undefined) return message;
	if (Object.hasOwn(notSupported, name)) return `${message}: ${notSupported[name]}`;

	const known = await functionNames();
	const meant = known.find((one) => plain(one) === plain(name) || one === `sprig_${name}`) ?? nearest(name, known);
	return meant === undefined ? message : `${message}; did you mean ${meant}?`;
}
