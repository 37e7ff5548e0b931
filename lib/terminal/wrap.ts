const widthDefault = 80;

/** Returns the width of the terminal (at least 40), or 80 if the output is not a terminal. */
export function outputWidth(io: { readonly columns?: number | undefined }): number {
	return Math.max(40, io.columns ?? widthDefault);
}

/**
 * Wraps text into lines of at most `width` characters, each starting with `indent`. Lines that start with three spaces
 * contain commands for the user to paste, so they are not wrapped.
 */
export function wrapText(text: string, { indent, width }: { readonly indent: string; readonly width: number }): string {
	const lines: string[] = [];
	for (const paragraph of text.split("\n")) {
		if (paragraph.startsWith("   ")) {
			lines.push(paragraph);
			continue;
		}

		let line = "";
		for (const word of paragraph.split(" ")) {
			if (line !== "" && indent.length + line.length + 1 + word.length > width) {
				lines.push(line);
				line = word;
			} else line = line === "" ? word : `${line} ${word}`;
		}
		lines.push(line);
	}

	return lines.map((line) => `${`${indent}${line}`.trimEnd()}\n`).join("");
}

/** Prefixes text with a label, and indents continuation lines to align with the text. */
export function wrapWithLabel(label: string, text: string, width: number): string {
	return `${label}${wrapText(text, { indent: " ".repeat(label.length), width }).trimStart()}`;
}
