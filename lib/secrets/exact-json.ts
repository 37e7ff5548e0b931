/** A JSON number whose text would change as a JavaScript number, such as `123456789012345678` or `1.50`. */
export class ExactNumber {
	readonly text: string;

	constructor(text: string) {
		this.text = text;
	}

	toJSON(): number {
		return Number(this.text);
	}
}

const stringsAndNumbers = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** Marks numbers while they are strings. Go writes no lone surrogates, so no text of Vault begins with one. */
const mark = "\udead";

/** Parses JSON and keeps the text of all numbers. Throws a SyntaxError, which may quote the text. */
export function parseExactJson(text: string): unknown {
	const marked = text.replace(stringsAndNumbers, (token) =>
		token[0] === '"' || String(Number(token)) === token ? token : `"${mark}${token}"`,
	);
	if (marked.length === text.length) return JSON.parse(text);
	return JSON.parse(marked, (_, value: unknown) =>
		typeof value === "string" && value[0] === mark ? new ExactNumber(value.slice(1)) : value,
	);
}

/** Returns the JSON text of a value from `parseExactJson`. */
export function exactJson(value: unknown): string {
	if (value instanceof ExactNumber) return value.text;
	if (Array.isArray(value)) return `[${value.map(exactJson).join(",")}]`;
	if (typeof value !== "object" || value === null) return JSON.stringify(value);
	const members = Object.entries(value).map(([name, member]) => `${JSON.stringify(name)}:${exactJson(member)}`);
	return `{${members.join(",")}}`;
}
