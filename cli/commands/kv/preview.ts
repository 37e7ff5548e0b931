const previewLengthMax = 60;

/** Formats a base64 value for a listing: text is quoted and truncated, and binary data is shown as its size. */
export function previewValue(base64: string | null | undefined): string {
	const bytes = Buffer.from(base64 ?? "", "base64");
	const text = bytes.toString("utf8");
	// Invalid UTF-8 is decoded as U+FFFD. That character or a NUL byte indicates binary data.
	if (text.includes("\uFFFD") || text.includes("\0")) return `${bytes.length} bytes`;

	const quoted = JSON.stringify(text);
	// Reserve four characters for the ellipsis and the closing quote.
	return quoted.length > previewLengthMax ? `${quoted.slice(0, previewLengthMax - 4)}..."` : quoted;
}
