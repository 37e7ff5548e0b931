/** The reason for a failure, split so that the most important part comes first and survives truncation. */
export interface Cause {
	/** The HTTP status code, or an empty string. */
	readonly code: string;
	readonly lead: string;
	readonly rest: string;
}

/**
 * Extracts the cause from a check's output. Strips the leading request, and takes the message from a JSON body if there
 * is one.
 */
export function parseCause(reason: string): Cause {
	if (reason === "Agent not live or unreachable") return { code: "", lead: "The agent is unreachable", rest: "" };

	const text = reason.replace(/^(?:(?:HTTP )?[A-Z]{3,7} (?:\/|http)\S*|\w+ "[^"]*"): /, "").trim();
	const [, address, failure] = /(?:^dial \w+|cannot connect to) (\S+): (?:connect: )?(.+)/.exec(text) ?? [];
	if (failure !== undefined) return { code: "", lead: failure, rest: `at ${address}` };

	const [, code = "", status = text, body = ""] = /^([1-5]\d\d)(?: |$)(.*?)(?: Output: ?(.*))?$/.exec(text) ?? [];
	const [, lead = "", rest = ""] = /^(.*?(?:[:,](?= )|$)) ?(.*)/s.exec(extractMessage(body) || status) ?? [];
	return { code, lead, rest };
}

/**
 * Returns the message in a response body, which may be truncated. Returns an empty string for HTML, and for JSON
 * without a message.
 */
function extractMessage(body: string): string {
	if (!/^[<{[]/.test(body)) return body;
	return /"(?:error|message|reason|detail)"\s*:\s*"((?:[^"\\]|\\.)+)/i.exec(body)?.[1] ?? "";
}
