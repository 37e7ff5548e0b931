/** A position in a template or a partial, as the parser of Handlebars reports it. Columns start at 0. */
export interface Location {
	/** The name of the partial, if the position is in a file of its own. */
	readonly source?: string | null | undefined;
	readonly start: { readonly line: number; readonly column: number };
}

/** An error of a rendering. Its message begins with the position, in the format of Go's execution errors. */
export class PlacedError extends Error {
	/** Undefined if the message has a position of another form. */
	readonly location: Location | undefined;

	constructor(location: Location | undefined, reason: string, cause?: unknown) {
		super(
			location === undefined
				? reason
				: `${location.source ?? ""}:${location.start.line}:${location.start.column}: ${reason}`,
			{ cause },
		);
		this.location = location;
	}
}
