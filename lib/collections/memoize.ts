/** Caches the result of `compute` for each object, by identity. Use it only for objects that never change. */
export function memoizeByObject<Source extends object, Result>(
	compute: (source: Source) => Result,
): (source: Source) => Result {
	const results = new WeakMap<Source, Result>();
	return (source) => {
		const cached = results.get(source);
		if (cached !== undefined) return cached;

		const result = compute(source);
		results.set(source, result);
		return result;
	};
}
