/** Maps paths and path prefixes to entries. */
export interface PathTable<T> {
	/** Adds an entry. If `path` ends with a slash, it also matches all paths under it. */
	add(path: string, entry: T): void;
	/** Returns the entry for exactly this path, or else the entry for its longest matching prefix. */
	find(path: string): T | undefined;
}

/** Creates an empty table. A lookup takes one step per slash in the path, up to the depth of the table. */
export function createPathTable<T>(): PathTable<T> {
	const entries = new Map<string, T>();
	// The largest number of slashes in any prefix.
	let depth = 0;

	return {
		add(path, entry) {
			entries.set(path, entry);
			if (path.endsWith("/")) depth = Math.max(depth, path.split("/").length - 1);
		},

		find(path) {
			const exact = entries.get(path);
			if (exact !== undefined) return exact;

			let found: T | undefined;
			let slash = path.indexOf("/");
			for (let level = 0; level < depth && slash >= 0; level++) {
				found = entries.get(path.slice(0, slash + 1)) ?? found;
				slash = path.indexOf("/", slash + 1);
			}
			return found;
		},
	};
}
