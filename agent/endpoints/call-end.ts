/**
 * A lightweight AbortController and AbortSignal in one object. It is aborted when no caller is waiting for a call's
 * result any more. It implements only the part of the interface that we use, because there may be thousands of
 * instances.
 */
export class CallEnd {
	#listeners: Set<() => void> | undefined;
	aborted = false;

	abort(): void {
		if (this.aborted) return;
		this.aborted = true;
		const listeners = this.#listeners;
		this.#listeners = undefined;
		for (const listener of listeners ?? []) listener();
	}

	addEventListener(_type: "abort", listener: () => void): void {
		if (this.aborted) return;
		this.#listeners ??= new Set();
		this.#listeners.add(listener);
	}

	removeEventListener(_type: "abort", listener: () => void): void {
		this.#listeners?.delete(listener);
	}
}
