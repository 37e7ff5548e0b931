const partsPerPiece = 1024;

/** Collects the parts of a text. It joins them as they come, because joining a hundred thousand at the end would be one long step. */
export class TextParts {
	#joined = "";
	readonly #parts: string[] = [];

	add(part: string): void {
		if (this.#parts.push(part) === partsPerPiece) this.#joined += this.#parts.splice(0).join("");
	}

	/** Returns the whole text, which ends with this part. */
	endWith(last: string): string {
		return this.#joined + this.#parts.join("") + last;
	}
}
