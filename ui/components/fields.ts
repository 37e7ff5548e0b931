/** A form field. Its value is always a string. */
export interface Field {
	readonly name: string;
	readonly label: string;
	/**
	 * The type of control:
	 * - `text` (the default) is a single-line input.
	 * - `lines` is a text area.
	 * - `check` is a checkbox, whose value is `on` or empty.
	 * - `set` is a group of checkboxes, whose value is a comma-separated list of the chosen options.
	 */
	readonly kind?: "text" | "lines" | "check" | "set";
	readonly initial?: string | undefined;
	/** Explains what to enter. */
	readonly hint?: string;
	/** The choices of a `set`. */
	readonly options?: readonly string[];
	/** Values that the browser suggests. */
	readonly suggestions?: readonly string[] | undefined;
	readonly isRequired?: boolean;
}

/** Maps field names to their values. */
export type Values = Readonly<Record<string, string>>;

/** Splits a comma-separated list that the user typed. */
export function splitList(text = ""): readonly string[] {
	return text
		.split(",")
		.map((part) => part.trim())
		.filter((part) => part !== "");
}
