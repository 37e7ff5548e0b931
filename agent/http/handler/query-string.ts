/**
 * The long name for `dc`, which Consul accepts since 1.16. It must be supported, because ignoring it would send writes
 * to the wrong datacenter.
 */
const longDatacenter = "datacenter";

/** The parameters after the `?`. If a parameter is repeated, its first value is used, except by `all`. */
export interface Query {
	/** Returns the first value, or undefined if the parameter is absent. */
	first(name: string): string | undefined;
	all(name: string): readonly string[];
	/**
	 * Returns whether a parameter is present. For flags, only presence matters: `stale=false` still requests a stale
	 * read.
	 */
	has(name: string): boolean;
	/** Whether there are no parameters. */
	readonly isEmpty: boolean;
}

/**
 * Parses a query string like Go's `url.ParseQuery`: `+` is a space, and `;` and invalid percent escapes are errors.
 * Returns undefined on an error, for which Consul returns 500 with an empty body.
 */
export function parseQueryString(text: string): Query | undefined {
	if (text === "") return noParameters;

	const values = new Map<string, string[]>();
	for (const pair of text.split("&")) {
		if (pair === "") continue;
		if (pair.includes(";")) return undefined;

		const equals = pair.indexOf("=");
		const decodedName = decodeComponent(equals < 0 ? pair : pair.slice(0, equals));
		const value = equals < 0 ? "" : decodeComponent(pair.slice(equals + 1));
		if (decodedName === undefined || value === undefined) return undefined;

		const name = decodedName === longDatacenter ? "dc" : decodedName;
		const existing = values.get(name);
		if (existing === undefined) values.set(name, [value]);
		else existing.push(value);
	}

	return createQuery(values);
}

function createQuery(values: ReadonlyMap<string, readonly string[]>): Query {
	return {
		first: (name) => values.get(name)?.[0],
		all: (name) => values.get(name) ?? [],
		has: (name) => values.has(name),
		isEmpty: values.size === 0,
	};
}

/** The query of a request without parameters. */
export const noParameters = createQuery(new Map());

const percentSignCode = 0x25;

/**
 * Decodes a name or value. Returns undefined for a malformed escape. Invalid UTF-8, such as in a note from a Latin-1
 * terminal, becomes U+FFFD, as in Go's JSON. Such text is decoded by hand, because `decodeURIComponent` would throw,
 * and exceptions are too slow if there are thousands of parameters.
 */
function decodeComponent(text: string): string | undefined {
	const withSpaces = text.includes("+") ? text.replaceAll("+", " ") : text;
	if (!withSpaces.includes("%")) return withSpaces;

	// If all escapes encode ASCII characters, they are valid UTF-8, so `decodeURIComponent` cannot throw.
	const hasOnlyAsciiEscapes = !/%(?![0-7][0-9a-f])/i.test(withSpaces);
	if (hasOnlyAsciiEscapes) return decodeURIComponent(withSpaces);

	const hasMalformedEscape = /%(?![0-9a-f]{2})/i.test(withSpaces);
	if (hasMalformedEscape) return undefined;

	// Decode in place: each `%XX` shrinks to one byte, so writing never overtakes reading.
	const bytes = Buffer.from(withSpaces);
	let length = 0;
	for (let at = 0; at < bytes.length; at++) {
		const byte = bytes[at] as number;
		bytes[length++] = byte === percentSignCode ? 16 * hexDigit(bytes[++at]) + hexDigit(bytes[++at]) : byte;
	}
	return bytes.toString("utf8", 0, length);
}

/** Returns the value of a hexadecimal digit, given its character code. */
function hexDigit(code = 0): number {
	// The low four bits are 0 to 9 for the digits, and 1 to 6 for the letters in either case.
	return (code & 0x0f) + (code > 0x39 ? 9 : 0);
}

/** Decodes percent escapes. Returns undefined for an invalid escape, and for bytes that are not UTF-8. */
export function decodePercent(text: string): string | undefined {
	try {
		return decodeURIComponent(text);
	} catch (error) {
		if (error instanceof URIError) return undefined;
		throw error;
	}
}
