/** The characters that are significant in YAML, as UTF-16 code units. */
export const char = {
	// The sentinel that `Cursor` appends to the text.
	end: 0,
	tab: 9,
	lineFeed: 10,
	carriageReturn: 13,
	space: 32,
	exclamation: 33,
	doubleQuote: 34,
	hash: 35,
	percent: 37,
	ampersand: 38,
	singleQuote: 39,
	asterisk: 42,
	plus: 43,
	comma: 44,
	minus: 45,
	point: 46,
	colon: 58,
	greater: 62,
	question: 63,
	at: 64,
	openList: 91,
	backslash: 92,
	closeList: 93,
	grave: 96,
	openMap: 123,
	pipe: 124,
	closeMap: 125,
	byteOrderMark: 0xfeff,
} as const;

export function isBlank(code: number): boolean {
	return code === char.space || code === char.tab;
}

export function isLineEnd(code: number): boolean {
	return code === char.lineFeed || code === char.carriageReturn;
}

/** Returns whether the character separates tokens: a blank, a line break, or the end of the text. */
export function isSeparator(code: number): boolean {
	// The first comparison is a shortcut for the common case, because all separators are control characters or the space.
	return code <= char.space && (isBlank(code) || isLineEnd(code) || code === char.end);
}

/** Returns whether the character is part of the syntax of flow collections, that is, lists and maps in brackets. */
export function isFlowIndicator(code: number): boolean {
	return (
		code === char.comma ||
		code === char.openList ||
		code === char.closeList ||
		code === char.openMap ||
		code === char.closeMap
	);
}
