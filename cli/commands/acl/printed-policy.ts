/** A policy as the API or `consul acl policy read` prints it. */
export interface PrintedPolicy {
	readonly name: string;
	readonly rules: string;
}

/** Parses the printed form of a whole policy. Returns undefined if the text contains only rules. */
export function parsePrintedPolicy(text: string): PrintedPolicy | undefined {
	// No line of HCL ends with a colon, so plain rules do not match.
	const [, name, rules] = /^ID: .*\nName: *(.*)\n(?:.*\n)*?Rules:\n([\s\S]*)$/.exec(text) ?? [];
	if (name !== undefined && rules !== undefined) return { name, rules };
	return text.trimStart().startsWith("{") ? parsePrintedJson(text) : undefined;
}

function parsePrintedJson(text: string): PrintedPolicy | undefined {
	let value: { readonly Name?: unknown; readonly Rules?: unknown };
	try {
		value = JSON.parse(text);
	} catch {
		// The rule parser will report the position of the error.
		return undefined;
	}

	const { Name: name, Rules: rules } = value;
	return typeof name === "string" && typeof rules === "string" ? { name, rules } : undefined;
}
