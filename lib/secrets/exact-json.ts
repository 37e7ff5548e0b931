/**
 * A JSON number that would not survive a round trip through a JavaScript number, such as `123456789012345678` or
 * `1.50`.
 */
export class ExactNumber {
	readonly text: string;

	constructor(text: string) {
		this.text = text;
	}

	toJSON(): number {
		return Number(this.text);
	}
}

const stringOrNumberPattern = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/**
 * The prefix of numbers that are temporarily encoded as strings. It is a lone surrogate. Go never writes those, so no
 * real string from Vault starts with it.
 */
const numberMarker = "\udead";

/** Parses JSON and preserves the exact text of every number. Throws a SyntaxError, which may quote the input. */
export function parseExactJson(text: string): unknown {
	// Turn each number that `JSON.parse` would change into a marked string. Strings are matched too, so that the digits
	// in them are skipped.
	const marked = text.replace(stringOrNumberPattern, (token) =>
		token[0] === '"' || String(Number(token)) === token ? token : `"${numberMarker}${token}"`,
	);
	if (marked.length === text.length) return JSON.parse(text);

	return JSON.parse(marked, (_, value: unknown) =>
		typeof value === "string" && value[0] === numberMarker ? new ExactNumber(value.slice(1)) : value,
	);
}

/** Serializes a value from `parseExactJson` as JSON. */
export function stringifyExactJson(value: unknown): string {
	if (value instanceof ExactNumber) return value.text;
	if (Array.isArray(value)) return `[${value.map(stringifyExactJson).join(",")}]`;
	if (typeof value !== "object" || value === null) return JSON.stringify(value);
	const members = Object.entries(value).map(
		([name, member]) => `${JSON.stringify(name)}:${stringifyExactJson(member)}`,
	);
	return `{${members.join(",")}}`;
}
