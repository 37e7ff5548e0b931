const shownLengthMax = 60;

/** Formats a base64 value for a listing: text is quoted and truncated, and binary data is shown as its size. */
export function shownValue(base64: string | null | undefined): string {
	const bytes = Buffer.from(base64 ?? "", "base64");
	const text = bytes.toString("utf8");
	if (text.includes("\uFFFD") || text.includes("\0")) return `${bytes.length} bytes`;

	const quoted = JSON.stringify(text);
	return quoted.length > shownLengthMax ? `${quoted.slice(0, shownLengthMax - 4)}..."` : quoted;
}
