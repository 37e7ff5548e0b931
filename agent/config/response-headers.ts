import { validateHeaderName, validateHeaderValue } from "node:http";
import { DiscoError } from "../../lib/errors.ts";

/** Headers that describe a single response or its connection. The agent always sets them itself. */
const reservedHeaders: ReadonlySet<string> = new Set([
	"connection",
	"content-encoding",
	"content-length",
	"content-type",
	"date",
	"keep-alive",
	"transfer-encoding",
]);

/**
 * Returns the headers in `http_config.response_headers`, with their names spelled as Consul sends them
 * (`X-Frame-Options`). Headers that the agent sets itself are dropped with a warning. Fails with `CONFIG_INVALID` for a
 * header that is not valid in HTTP, because the agent could then not respond to any request.
 */
export function responseHeaders(
	configured: Readonly<Record<string, string>>,
	warn: (text: string) => void,
): Readonly<Record<string, string>> {
	const headers: Record<string, string> = {};
	for (const [name, value] of Object.entries(configured)) {
		const problem = describeInvalidHeader(name, value);
		if (problem !== undefined) {
			throw new DiscoError("CONFIG_INVALID", `http_config.response_headers: ${JSON.stringify(name)} ${problem}`);
		}

		if (reservedHeaders.has(name.toLowerCase())) {
			warn(`http_config.response_headers: ${name} is ignored, because the agent sets this header itself`);
		} else headers[canonicalName(name)] = value.trim();
	}

	return headers;
}

function describeInvalidHeader(name: string, value: string): string | undefined {
	try {
		validateHeaderName(name);
	} catch {
		return "is not a valid header name; use letters, digits and hyphens";
	}

	try {
		validateHeaderValue(name, value.trim());
	} catch {
		return "has a value that is not valid in HTTP; use printable ASCII characters on one line";
	}

	return /^[\t -~]*$/.test(value.trim())
		? undefined
		: "has a value with characters outside of ASCII, which HTTP does not allow; use only ASCII characters";
}

/** Converts `x-frame-options` to `X-Frame-Options`. */
function canonicalName(name: string): string {
	return name.toLowerCase().replaceAll(/(?:^|-)[a-z]/g, (start) => start.toUpperCase());
}
