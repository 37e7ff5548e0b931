/** Formats a number with its noun: `1 service`, `1,200 services`. */
export function pluralize(number: number, noun: string): string {
	return `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
}

/** Lists up to `max` names and counts the rest: `a, b, c and 2 more`. */
export function listNames(names: readonly string[], max = 3): string {
	const rest = names.length - max;
	// The pattern matches the last comma.
	return rest <= 0
		? names.join(", ").replace(/, (?!.*, )/, " and ")
		: `${names.slice(0, max).join(", ")} and ${rest} more`;
}

export function capitalize(text: string): string {
	return text.charAt(0).toUpperCase() + text.slice(1);
}
