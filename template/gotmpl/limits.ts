/** The limits for one rendering. Exceeding a limit throws a TemplateError that names it. */
export type Limits = {
	/** Number of nodes executed plus values visited by `range`, including all nested templates. */
	readonly steps: number;
	/** Length of the output in UTF-16 units, counted as it is written. */
	readonly outputLength: number;
	/** Maximum depth of nested templates. The default is the same as in Go. */
	readonly depth: number;
};

/** These limits are far above what a configuration file needs, but they stop a template that would never finish. */
const defaultLimits: Limits = { steps: 100_000_000, outputLength: 256 * 1024 * 1024, depth: 100_000 };

/**
 * The remaining allowance under each limit. Pass the same budget to a nested `execute` (a template function that
 * executes a template), so that the limits apply to the whole rendering.
 */
export type Budget = { stepsLeft: number; outputLeft: number; depthLeft: number; readonly limits: Limits };

export function newBudget(limits: Partial<Limits> = {}): Budget {
	const effectiveLimits = { ...defaultLimits, ...limits };
	return {
		stepsLeft: effectiveLimits.steps,
		outputLeft: effectiveLimits.outputLength,
		depthLeft: effectiveLimits.depth,
		limits: effectiveLimits,
	};
}
