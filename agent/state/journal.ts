/**
 * Undoes a transaction when one of its operations fails. While a transaction runs, tables record the inverse of each
 * change. Outside of transactions this costs nothing, and the cost of a rollback depends on the number of changes, not
 * on the size of the tables.
 */
export class Journal {
	#inverses: (() => void)[] | undefined;

	/** Whether a transaction is running. Tables check this first, so that they prepare undo steps only when necessary. */
	get recording(): boolean {
		return this.#inverses !== undefined;
	}

	begin(): void {
		this.#inverses = [];
	}

	/** Registers a function that undoes a change. Does nothing outside of a transaction. */
	onRollback(inverse: () => void): void {
		this.#inverses?.push(inverse);
	}

	/** Keeps the changes and stops recording. */
	commit(): void {
		this.#inverses = undefined;
	}

	/** Restores the state as it was at `begin`. */
	rollback(): void {
		const inverses = this.#inverses ?? [];
		// Stop recording first, so that the undo steps are not recorded themselves.
		this.#inverses = undefined;
		for (const inverse of inverses.reverse()) inverse();
	}
}
