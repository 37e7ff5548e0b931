import { type GlobDialect, globExpression } from "../text/glob.ts";

/** Controls which environment variables are passed to a child process. */
export interface EnvironmentFilter {
	/** Pass only the variables in `custom`. */
	readonly pristine: boolean;
	/**
	 * Variables in the form `NAME=VALUE`, which are not expanded. They bypass `allow` and `deny`, and override all other
	 * variables.
	 */
	readonly custom: readonly string[];
	/** Glob patterns for names. If any are given, only matching variables are passed. */
	readonly allow: readonly string[];
	/** Glob patterns for names that are never passed, even if `allow` matches them. */
	readonly deny: readonly string[];
}

/** A filter that passes all variables. */
export const passAllVariables: EnvironmentFilter = { pristine: false, custom: [], allow: [], deny: [] };

type Entries<Value> = Iterable<readonly [name: string, value: Value]>;

/**
 * Builds a child's environment from the `variables` that pass the filter, then `added`, then the filter's `custom`
 * variables. Later values win.
 */
export function childEnvironment<Value>(options: {
	readonly variables: Entries<Value>;
	/** Variables that bypass `allow`, `deny` and `pristine`. */
	readonly added?: Entries<Value>;
	readonly filter: EnvironmentFilter;
	readonly globs: GlobDialect;
}): Map<string, Value | string> {
	const { variables, added = [], filter, globs } = options;
	const isPassed = createNameFilter(filter, globs);

	const result = new Map<string, Value | string>();
	for (const [name, value] of variables) if (isPassed(name)) result.set(name, value);
	for (const [name, value] of added) result.set(name, value);

	for (const custom of filter.custom) {
		const equals = custom.indexOf("=");
		result.set(equals < 0 ? custom : custom.slice(0, equals), equals < 0 ? "" : custom.slice(equals + 1));
	}

	return result;
}

function createNameFilter(filter: EnvironmentFilter, globs: GlobDialect): (name: string) => boolean {
	if (filter.pristine) return () => false;
	const allow = filter.allow.map((glob) => globExpression(glob, globs));
	const deny = filter.deny.map((glob) => globExpression(glob, globs));

	return (name) =>
		(allow.length === 0 || allow.some((glob) => glob.test(name))) && !deny.some((glob) => glob.test(name));
}
