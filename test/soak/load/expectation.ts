/**
 * Tracks the states that items may be in after a series of writes, some with an unknown outcome. Versions are unique,
 * and 0 means that the item does not exist. Each item has one writer.
 */
export class Expectation {
	readonly #known = new Map<string, number>();
	/** Versions whose write was not acknowledged. An agent that was frozen can still apply them later. */
	readonly #unacknowledged = new Map<string, Set<number>>();

	/** Call this before a write. */
	begin(name: string, version: number): void {
		const doubtful = this.#unacknowledged.get(name);
		if (doubtful === undefined) this.#unacknowledged.set(name, new Set([version]));
		else doubtful.add(version);
	}

	/** Call this when the write is acknowledged. */
	acknowledge(name: string, version: number): void {
		this.#known.set(name, version);
		const doubtful = this.#unacknowledged.get(name);
		// All removals share one version. An earlier removal may still be unacknowledged, but it would have the same result
		// as this one.
		doubtful?.delete(version);
	}

	/** Returns the entries that contradict the acknowledged writes. */
	wrong(actual: ReadonlyMap<string, number>): readonly string[] {
		const names = new Set([...this.#known.keys(), ...this.#unacknowledged.keys(), ...actual.keys()]);
		return [...names].flatMap((name) => {
			const [version, known] = [actual.get(name) ?? 0, this.#known.get(name) ?? 0];
			if (version === known || this.#unacknowledged.get(name)?.has(version) === true) return [];
			return [`${name} is ${version || "absent"}, but ${known || "its removal"} was acknowledged`];
		});
	}
}
