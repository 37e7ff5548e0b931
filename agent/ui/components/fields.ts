/**
 * A form field. The value of a `check` is `on` or empty. The value of a `set` is a comma-separated list of the chosen
 * options.
 */
export interface Field {
	readonly name: string;
	readonly label: string;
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
