/** A policy as the API or `consul acl policy read` prints it. */
export interface PrintedPolicy {
	readonly name: string;
	readonly rules: string;
}

/**
 * Extracts the name and rules from a policy as it is printed, in text or JSON form. Returns undefined if the text is
 * anything else, such as plain rules.
 */
export function parsePrintedPolicy(text: string): PrintedPolicy | undefined {
	// The text form has a line `Rules:`. Plain rules cannot match this, because no line of HCL ends with a colon.
	const [, name, rules] = /^ID: .*\nName: *(.*)\n(?:.*\n)*?Rules:\n([\s\S]*)$/.exec(text) ?? [];
	if (name !== undefined && rules !== undefined) return { name, rules };
	return text.trimStart().startsWith("{") ? parsePrintedJson(text) : undefined;
}

function parsePrintedJson(text: string): PrintedPolicy | undefined {
	let value: { readonly Name?: unknown; readonly Rules?: unknown };
	try {
		value = JSON.parse(text);
	} catch {
		// Treat the text as plain rules. Their parser will report the position of the syntax error.
		return undefined;
	}

	const { Name: name, Rules: rules } = value;
	return typeof name === "string" && typeof rules === "string" ? { name, rules } : undefined;
}
