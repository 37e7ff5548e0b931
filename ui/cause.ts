import { cannotConnectText } from "../protocol/api/matched-texts.ts";

/** Matches a connection error of a check or a balancer, such as `dial tcp 10.0.0.1:80: connect: connection refused`. */
const connectionErrorPattern = new RegExp(`(?:^dial \\w+|${cannotConnectText}) (\\S+): (?:connect: )?(.+)`);

/** Matches Consul's notes for a maintenance without a reason, which disco's agent also writes. */
const defaultNotesPattern =
	/Maintenance mode is enabled for this \w+, but no reason was provided\. This is a default message\./;

export function withShortDefaultReason(text: string): string {
	return text.replace(defaultNotesPattern, "no reason given");
}

/** The reason for a failure, split so that the most important part comes first and survives truncation. */
export interface Cause {
	/** The HTTP status code, or an empty string. */
	readonly code: string;
	/** The message up to and including its first colon or comma. */
	readonly lead: string;
	/** The remainder of the message. */
	readonly rest: string;
}

/**
 * Extracts the cause from a check's output. Strips the leading request, and takes the message from a JSON body if there
 * is one.
 */
export function parseCause(reason: string): Cause {
	if (reason === "Agent not live or unreachable") return { code: "", lead: "The agent is unreachable", rest: "" };

	// Remove a leading request, such as `HTTP GET http://host/health: ` or `Get "http://host": `.
	const text = reason.replace(/^(?:(?:HTTP )?[A-Z]{3,7} (?:\/|http)\S*|\w+ "[^"]*"): /, "").trim();

	const [, address, failure] = connectionErrorPattern.exec(text) ?? [];
	if (failure !== undefined) return { code: "", lead: failure, rest: `at ${address}` };

	// An HTTP error looks like `503 Service Unavailable Output: BODY`. Any other text is taken as the status.
	const [, code = "", status = text, body = ""] = /^([1-5]\d\d)(?: |$)(.*?)(?: Output: ?(.*))?$/.exec(text) ?? [];

	// Split the message after its first colon or comma.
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
