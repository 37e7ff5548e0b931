/** Why something fails, with the cause first, so that a short line still has it. */
export interface Cause {
	/** The HTTP status, or an empty text. */
	readonly code: string;
	readonly lead: string;
	readonly rest: string;
}

/** Removes the request from the beginning of a check's output, and finds the message in a JSON body. */
export function causeOf(reason: string): Cause {
	if (reason === "Agent not live or unreachable") return { code: "", lead: "The agent does not respond", rest: "" };
	const text = reason.replace(/^(?:(?:HTTP )?[A-Z]{3,7} (?:\/|http)\S*|\w+ "[^"]*"): /, "").trim();
	const [, address, failure] = /(?:^dial \w+|cannot connect to) (\S+): (?:connect: )?(.+)/.exec(text) ?? [];
	if (failure !== undefined) return { code: "", lead: failure, rest: `at ${address}` };
	const [, code = "", status = text, body = ""] = /^([1-5]\d\d)(?: |$)(.*?)(?: Output: ?(.*))?$/.exec(text) ?? [];
	const [, lead = "", rest = ""] = /^(.*?(?:[:,](?= )|$)) ?(.*)/s.exec(messageIn(body) || status) ?? [];
	return { code, lead, rest };
}

/** Returns the message in the body of an answer, which may be cut off. HTML and other JSON have none. */
function messageIn(body: string): string {
	if (!/^[<{[]/.test(body)) return body;
	return /"(?:error|message|reason|detail)"\s*:\s*"((?:[^"\\]|\\.)+)/i.exec(body)?.[1] ?? "";
}
