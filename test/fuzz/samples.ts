import { readdirSync, readFileSync } from "node:fs";

/** Larger files would make each mutated input expensive. */
const sampleBytesMax = 16 * 1024;

/** Returns the contents of the files under a repository directory whose paths match `pattern`. */
export function filesIn(dir: string, pattern: RegExp, bytesMax = sampleBytesMax): Buffer[] {
	return readdirSync(dir, { recursive: true, encoding: "utf8" })
		.filter((path) => pattern.test(path) && !path.includes("node_modules"))
		.toSorted()
		.map((path) => readFileSync(`${dir}/${path}`))
		.filter(({ length }) => length <= bytesMax);
}

/** Returns every `hex` value that appears under one of the given keys in the recorded messages in `test/vectors`. */
export function vectors(name: string, ...keys: readonly string[]): Buffer[] {
	const recorded = JSON.parse(readFileSync(`test/vectors/${name}-vectors.json`, "utf8")) as Record<string, unknown>;
	return keys.flatMap((key) => findStrings(recorded[key], "hex")).map((hex) => Buffer.from(hex, "hex"));
}

/** Returns all strings with this name in a JSON value. */
function findStrings(value: unknown, name: string): string[] {
	if (typeof value !== "object" || value === null) return [];
	return Object.entries(value).flatMap(([key, member]) =>
		key === name && typeof member === "string" ? [member] : findStrings(member, name),
	);
}

/** Returns all strings with this name in the recorded cases of `test/conformance`. */
export function recorded(dir: string, name: string): string[] {
	const texts = filesIn(`test/conformance/${dir}`, /\.json$/, Number.POSITIVE_INFINITY).map((file) =>
		findStrings(JSON.parse(file.toString()), name),
	);
	return [...new Set(texts.flat())];
}

/**
 * Returns a text of up to `bytes` bytes: `before`, as many parts as fit, and `after`. Mutating small inputs rarely
 * produces a valid input of this size.
 */
export function filled(bytes: number, before: string, part: string | ((number: number) => string), after = ""): string {
	let left = bytes - Buffer.byteLength(before + after);
	if (typeof part === "string") return before + part.repeat(Math.floor(left / Buffer.byteLength(part))) + after;
	const parts = [before];
	for (let number = 0; ; number++) {
		const next = part(number);
		left -= Buffer.byteLength(next);
		if (left < 0) return parts.join("") + after;
		parts.push(next);
	}
}
