/** Says in plain words what to do about the errors that Go describes by its types. */
import { Advice } from "./error.ts";
import { type FuncType, type GoType, isInteger } from "./types.ts";

/** Names a type for somebody who does not know Go. */
export function describeType(type: GoType | undefined): string {
	if (type === undefined) return "nothing";
	if (type.kind === "pointer") return describeType(type.elem);
	if (isInteger(type.kind)) return "an integer";

	const names: Readonly<Record<string, string>> = {
		string: "a string",
		bool: "a boolean",
		float64: "a float",
		slice: "a list",
		map: "a map",
		struct: "a record",
	};
	return names[type.kind] ?? "any value";
}

/** Lists what a function takes, as in `split takes a string and a string`. */
export function describeParameters(name: string, { parameters, variadic }: FuncType): string {
	const list = parameters.map(describeType).join(", then ");
	return `${name} takes ${list || "no arguments"}${variadic ? " (any number of these)" : ""}`;
}

/** Explains a value that a parameter does not accept. */
export function typeAdvice(expected: GoType, found: GoType | undefined): Advice {
	const mismatch = `it needs ${describeType(expected)}, but gets ${describeType(found)}`;
	if (found === undefined) return new Advice(`${mismatch}; check the names of the fields and keys that it comes from`);
	if (expected.kind === found.kind)
		return new Advice("it needs other elements; loop over them, and take a field of each");

	const isScalar = isInteger(found.kind) || found.kind === "float64" || found.kind === "bool";
	if (expected.kind === "string" && isScalar)
		return new Advice(`${mismatch}; convert it with print, or put it in quotes`);
	if (isInteger(expected.kind) && found.kind === "string")
		return new Advice(`${mismatch}; convert it with parseInt, or remove its quotes`);
	return new Advice(`${mismatch}; check the order of the arguments, of which a piped value is the last`);
}

/** Explains a field of something that has no fields. */
export function fieldlessAdvice(type: GoType | undefined): Advice {
	if (type?.kind === "slice")
		return new Advice("this is a list, so loop over it with range, or take one element with (index LIST 0)");
	return new Advice(
		`this is ${describeType(type)}, which has no fields; range and with change the dot, so keep an outer record in a variable, as in range $s := service "web"`,
	);
}
