import { posix } from "node:path";
import fc from "fast-check";

/** Generates paths from these segments, with dots, parameters, encodings and unusual separators. */
export function spelledPath(names: readonly string[]): fc.Arbitrary<string> {
	const spellings = names.flatMap((name) => [
		name,
		name,
		name.toUpperCase(),
		`%${name.charCodeAt(0).toString(16)}${name.slice(1)}`,
	]);
	const segment = fc.constantFrom(...spellings, "", ".", ".", ".", "..", "%2e", ".%2E", "x");
	const parameter = fc.constantFrom("", "", "", "", "", "", "", ";", ";x", "%3b", "%3F");
	const separator = fc.constantFrom("/", "/", "/", "/", "/./", "//", "\\", "%2F", "%5c");

	const parts = fc.array(fc.tuple(separator, segment, parameter), { minLength: 1, maxLength: 4 });
	return parts.map((each) => `/${each.flat().slice(1).join("")}`);
}

/**
 * Returns the ways in which applications might interpret a received path. Some applications apply each of these steps,
 * and others do not.
 */
export function pathInterpretations(received: string): readonly string[] {
	const steps = [
		decodeURIComponent,
		(path: string) => path.replaceAll(/;[^/]*/g, ""),
		(path: string) => path.replaceAll("\\", "/"),
	];

	let readings = [received];
	for (const step of steps) readings = readings.flatMap((path) => [path, step(path)]);
	return readings.map((path) => posix.normalize(path).toLowerCase());
}
