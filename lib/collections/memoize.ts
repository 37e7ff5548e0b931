/** Caches the result of `compute` for each argument. Use it only for objects that never change. */
export function onceForEach<Source extends object, Made>(make: (source: Source) => Made): (source: Source) => Made {
	const results = new WeakMap<Source, Made>();
	return (source) => {
		const known = results.get(source);
		if (known !== undefined) return known;

		const made = make(source);
		results.set(source, made);
		return made;
	};
}
