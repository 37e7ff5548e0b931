/** A field of a form. The value of a `check` is `on` or empty, and that of a `set` the chosen options with commas between them. */
export interface Field {
	readonly name: string;
	readonly label: string;
	readonly kind?: "text" | "lines" | "check" | "set";
	readonly initial?: string | undefined;
	/** Explains what to write. */
	readonly hint?: string;
	/** The choices of a `set`. */
	readonly options?: readonly string[];
	/** Values that the browser suggests. */
	readonly suggestions?: readonly string[] | undefined;
	readonly isRequired?: boolean;
}

/** The values of the fields by their names. */
export type Values = Readonly<Record<string, string>>;

/** Returns the parts of a list that the user separated with commas. */
export function partsOf(text = ""): readonly string[] {
	return text
		.split(",")
		.map((part) => part.trim())
		.filter((part) => part !== "");
}
