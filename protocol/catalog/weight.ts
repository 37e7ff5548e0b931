/** Weights become those of SRV records, and the agent refuses a weight of 0. */
export const weightMax = 65_535;

/** Returns an instance's weight, or undefined if the text is not a whole number from 1 to `weightMax`. */
export function parseWeight(text: string | undefined): number | undefined {
	// Files for `--env-file` and lists in Compose files keep their quotes.
	const weight = Number(/^\s*["']?(\d+)["']?\s*$/.exec(text ?? "")?.[1]);
	return weight >= 1 && weight <= weightMax ? weight : undefined;
}
