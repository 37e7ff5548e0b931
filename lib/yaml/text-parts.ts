const partsPerBatch = 1024;

/**
 * Builds a string from parts. It joins them in batches as they arrive, because joining a hundred thousand parts at the
 * end would be one long blocking step.
 */
export class TextParts {
	#joined = "";
	readonly #parts: string[] = [];

	add(part: string): void {
		if (this.#parts.push(part) === partsPerBatch) this.#joined += this.#parts.splice(0).join("");
	}

	/** Returns the whole string, with `last` appended. */
	endWith(last: string): string {
		return this.#joined + this.#parts.join("") + last;
	}
}
