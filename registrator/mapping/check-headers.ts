const headerNamePattern = /^[\w!#$%&'*+.^`|~-]+$/;

/**
 * Parses `Name: value`, or a JSON object like `Header` in Consul's API. Returns undefined if the text is neither, or if
 * it contains an invalid header.
 */
export function parseCheckHeaders(text: string): Record<string, string[]> | undefined {
	const entries = text.startsWith("{") ? jsonEntries(text) : lineEntries(text);
	if (entries === undefined) return undefined;

	const headers = new Map<string, string[]>();
	for (const [name, value] of entries) {
		const values: unknown[] = [value].flat();
		if (!headerNamePattern.test(name) || !values.every(isHeaderValue)) return undefined;
		headers.set(name, values);
	}
	return Object.fromEntries(headers);
}

function jsonEntries(text: string): [string, unknown][] | undefined {
	try {
		return Object.entries(JSON.parse(text));
	} catch {
		return undefined;
	}
}

function lineEntries(text: string): [string, unknown][] | undefined {
	const colon = text.indexOf(":");
	return colon < 0 ? undefined : [[text.slice(0, colon), text.slice(colon + 1).trim()]];
}

function isHeaderValue(value: unknown): value is string {
	return typeof value === "string" && /^[\t -~]*$/.test(value);
}
