const pairsMax = 64;
const keyLengthMax = 128;
const valueLengthMax = 512;

/** Validates a service's metadata. Returns Consul's error message, or undefined if the metadata is valid. */
export function findMetaProblem(meta: Readonly<Record<string, string>>): string | undefined {
	const pairs = Object.entries(meta);
	if (pairs.length > pairsMax) return `Node metadata cannot contain more than ${pairsMax} key/value pairs`;

	for (const [name, value] of pairs) {
		const problem = findPairProblem(name, value);
		if (problem !== undefined) return `Couldn't load metadata pair ('${name}', '${value}'): ${problem}`;
	}

	return undefined;
}

function findPairProblem(name: string, value: string): string | undefined {
	if (name === "") return "Key cannot be blank";
	if (!/^[a-zA-Z0-9_-]+$/.test(name)) return "Key contains invalid characters";
	if (name.length > keyLengthMax) return `Key is too long (limit: ${keyLengthMax} characters)`;
	if (name.startsWith("consul-")) return "Key prefix 'consul-' is reserved for internal use";
	if (value.length > valueLengthMax) return `Value is too long (limit: ${valueLengthMax} characters)`;
	return undefined;
}

/** Weights become those of SRV records, and the agent refuses a weight of 0. */
export const weightMax = 65_535;

/** Returns an instance's weight, or undefined if the text is not a whole number from 1 to `weightMax`. */
export function parseWeight(text: string | undefined): number | undefined {
	// Files for `--env-file` and lists in Compose files keep their quotes.
	const weight = Number(/^\s*["']?(\d+)["']?\s*$/.exec(text ?? "")?.[1]);
	return weight >= 1 && weight <= weightMax ? weight : undefined;
}
