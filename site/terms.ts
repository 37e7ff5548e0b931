/**
 * Returns the search terms of a text. MiniSearch passes `field` for the text of a page, and omits it for a query.
 *
 * VitePress sends the source of this function to the browser, so it must use nothing outside of its own body.
 */
export function findTerms(text: string, field?: string): string[] {
	const isQuery = field === undefined;

	const fillers = new Set(
		`a an the i my me we our you your it its this that there is are was be been am do does did can could should would
		will have has how what why when where which who to of in on at for from with by as and or if so get want need`.split(
			/\s+/,
		),
	);

	/** Words that people write in several ways, each with the spelling under which it is indexed. */
	const spellings: readonly [RegExp, string][] = [
		[/\broll(?:s|ed|ing)?[ -]back\b/g, "rollback"],
		[/\bback(?:s|ed|ing)?[ -]up\b/g, "backup"],
		[/\blog(?:s|ged|ging)?[ -]in\b/g, "login"],
		[/\bfail[ -]over\b/g, "failover"],
		[/\bweb[ -]socket/g, "websocket"],
		[/\bhealthcheck/g, "health check"],
		[/\blet'?s ?encrypt\b/g, "letsencrypt"],
		[/\bcerts?\b/g, "certificate"],
		[/\bssl\b/g, "tls"],
		[/\b(?:los(?:e|es|ing|s)|dead|died)\b/g, "lost"],
	];

	/** Removes common endings, so that "deploys", "deploying" and "deployment" match each other. */
	const stem = (word: string) =>
		word
			.replace(/(?<=..)ie[sd]$/, "y")
			.replace(/(?<=..[^su])(?<!^http)s$/, "")
			.replace(/(?<=..)([gnp])\1(?:ing|ed)$/, "$1")
			.replace(/(?<=....)(?:ing|ed|ment)$/, "")
			.replace(/(?<=....)e$/, "");

	/** Returns an identifier and its ends without a port, so that ROUTE_HOLD matches SERVICE_5000_ROUTE_HOLD. */
	const splitIdentifier = (identifier: string) => {
		const parts = identifier.split("_").filter((part) => !/^\d*$/.test(part));
		const ends = parts.slice(0, -1).map((_, at) => parts.slice(at).join("_"));

		const whole = [...new Set([identifier, ...ends])];
		return isQuery ? whole : [...whole, ...parts.map(stem)];
	};

	// The text of a page is HTML without its tags.
	const plain = text
		.toLowerCase()
		.replaceAll(/_(?:<|&lt;)port(?:>|&gt;)_/g, "_")
		.replaceAll(/&#?\w+;/g, " ")
		.replaceAll("’", "'");
	const respelled = spellings.reduce((result, [pattern, spelling]) => result.replaceAll(pattern, spelling), plain);
	const words = respelled.replaceAll(/'[st]\b/g, "").match(/[\p{L}\p{N}_]+/gu) ?? [];

	// A query of fillers alone keeps them, because "with" and "or" are also names of template functions.
	const meaningful = words.filter((word) => !fillers.has(word));
	const kept = isQuery && meaningful.length > 0 ? meaningful : words;

	// The index also has each word in full, so that a half-typed word matches.
	return kept.flatMap((word) => {
		if (word.includes("_")) return splitIdentifier(word);
		return isQuery || stem(word) === word ? [stem(word)] : [stem(word), word];
	});
}
