/**
 * Caches the output of loops for the next execution. A loop over the same list produces the same output if its body
 * reads only the element, its own variables, and outer variables whose values have not changed. Those outer variables
 * are the loop's "captures". New data is always a new list, so lists are compared by identity. A list or element that
 * contains anything that a template can change (`isMutable`) is never cached.
 *
 * For example, a template may loop over the instances of each of a thousand services. If one service has changed, only
 * its loop is executed again.
 *
 * A loop whose body reads external data (`Reads`) is cached per iteration: an iteration over the same element produces
 * the same output if the data that it read has not changed. So is any loop over a list that keeps its elements.
 */
import { indirect } from "./access.ts";
import { isMutable } from "./mutability.ts";
import type { Branch, List, Operand, Pipe, Statement } from "./nodes.ts";
import type { GoType } from "./types.ts";
import { type GoValue, rawOf, Typed, typeOf } from "./values.ts";

/** The cached loops of one template; pass it to every execution of that template. */
export type Memo = {
	/** Returns the outer variables that the loop's body reads; undefined if its output also depends on something else. */
	getCapturedVariables(loop: Branch): readonly string[] | undefined;
	/**
	 * Like `getCapturedVariables`, but for a single iteration, whose body may read external data. Also returns undefined
	 * if the loop can be cached as a whole, or if it is better to cache the loops inside its body.
	 */
	iterationCaptures(loop: Branch): readonly string[] | undefined;
	/**
	 * Returns the cached result, if there is one with the same captured values. `subject` is the loop's list, or the
	 * element of an iteration.
	 */
	recall(loop: Branch, subject: object, captured: Captured): CachedLoop | undefined;
	/** Stores a result for `recall`. */
	store(loop: Branch, subject: object, cached: CachedLoop): void;
	readonly reads: Reads | undefined;
};

/** Records which external data the template's functions read. The code that provides the functions implements it. */
export type Reads = {
	/** Returns whether the function's result depends only on its arguments and on data that is recorded here. */
	isRead(name: string): boolean;
	/**
	 * Returns whether the function uses data that is not recorded, so that calling it makes `end` return undefined. A
	 * loop with such a call can still be cached for the iterations that do not reach the call.
	 */
	isUnrecorded?(name: string): boolean;
	/** Returns whether a changed list of this type reuses the records that have not changed. */
	keepsElements?(list: GoType): boolean;
	/** Starts recording. */
	begin(): void;
	/** Returns what was read since `begin`; undefined if part of it cannot be compared later. */
	end(): unknown;
	/** Reads the recorded data again and returns whether all of it is unchanged. */
	isUnchanged(recorded: unknown): boolean;
};

/** The result of one execution of a loop over one list. */
export type CachedLoop = {
	readonly captured: Captured;
	readonly text: string;
	/**
	 * The steps to subtract from the budget, so that a limit is reached at the same place whether or not the loop is
	 * cached.
	 */
	readonly steps: number;
	/** For an iteration: the data that it read (`Reads.end`). */
	readonly reads?: unknown;
};

/**
 * Values of the outer variables: primitives, or the raw data of structs. A short list of strings is captured as its
 * type and its JSON, so that it matches an equal list that a later execution has built.
 */
export type Captured = readonly unknown[];

/**
 * Creates a memo. `isPure` returns whether a function returns equal results for equal arguments, has no side effects
 * and does not change its arguments.
 */
export function newMemo(
	definitions: ReadonlyMap<string, List>,
	isPure: (name: string) => boolean,
	reads?: Reads,
): Memo {
	const getCapturedVariables = withCache((loop) => findCaptures(loop, definitions, isPure));
	const iterationCaptures = withCache((loop) => {
		if (reads === undefined || getCapturedVariables(loop) !== undefined) return undefined;

		// If an inner loop reads external data, this loop is not cached. The inner loop then caches its own iterations,
		// which are smaller, so less has to be executed again after a change.
		const readsNoRecordedData = (name: string) => isPure(name) || reads.isUnrecorded?.(name) === true;
		return findCaptures(
			loop,
			definitions,
			(name) => readsNoRecordedData(name) || reads.isRead(name),
			readsNoRecordedData,
		);
	});

	/** The inner maps are keyed by list, so that the cached output is freed together with the data. */
	const byLoop = new Map<Branch, WeakMap<object, CachedLoop>>();

	return {
		getCapturedVariables,
		iterationCaptures,
		reads,

		recall(loop, subject, captured) {
			const cached = byLoop.get(loop)?.get(subject);
			if (cached === undefined) return undefined;
			for (let at = 0; at < captured.length; at++) if (cached.captured[at] !== captured[at]) return undefined;
			return cached;
		},

		store(loop, subject, cached) {
			const byList = byLoop.get(loop) ?? new WeakMap<object, CachedLoop>();
			byLoop.set(loop, byList.set(subject, cached));
		},
	};
}

/**
 * Caches the result of `find` for each loop. A result of undefined is stored as null, to distinguish it from a cache
 * miss.
 */
function withCache(find: (loop: Branch) => readonly string[] | undefined) {
	const cache = new Map<Branch, readonly string[] | null>();

	return (loop: Branch) => {
		let cached = cache.get(loop);
		if (cached === undefined) {
			cached = find(loop) ?? null;
			cache.set(loop, cached);
		}
		return cached ?? undefined;
	};
}

/**
 * Returns the current values of the captured variables, for comparison with those of a cached result. A name such as
 * `$a.Name` stands for one field, which is used if `$a` as a whole cannot be compared. Returns undefined if a value can
 * be mutated in place, because comparing it by identity would miss changes.
 */
export function capturedValues(
	names: readonly string[],
	find: (name: string) => { readonly value: GoValue },
): Captured | undefined {
	const values: unknown[] = [];
	for (const name of names) {
		const dotAt = name.indexOf(".");
		const value: GoValue = find(dotAt < 0 ? name : name.slice(0, dotAt)).value;

		if (typeof value !== "object" || value === null) values.push(value);
		else if (value instanceof Typed && isImmutable(value)) values.push(value.raw);
		else if (isShortStringList(rawOf(value))) values.push(typeOf(value), JSON.stringify(rawOf(value)));
		else {
			const field = dotAt < 0 ? undefined : plainField(value, name.slice(dotAt + 1));
			if (field === undefined) return undefined;
			values.push(typeOf(value), field);
		}
	}

	return values;
}

/** Returns a field of an immutable record if it is a primitive or a list of strings. */
function plainField(value: GoValue, name: string): unknown {
	const raw = (immutableRecord(value) as Readonly<Record<string, unknown>> | undefined)?.[name];
	if (isShortStringList(raw)) return JSON.stringify(raw);
	return isStringList(raw) || ["string", "number", "boolean"].includes(typeof raw) ? raw : undefined;
}

/** Each cached loop keeps its own copy of a list's JSON, so only lists up to this length are compared that way. */
const shortListMax = 64;

function isShortStringList(value: unknown): boolean {
	return Array.isArray(value) && value.length <= shortListMax && isStringList(value);
}

function isStringList(value: unknown): value is readonly string[] {
	return Array.isArray(value) && value.every((item) => typeof item === "string");
}

/** Returns the immutable record that an element is or points to; undefined for all other values. */
export function immutableRecord(element: GoValue): object | undefined {
	const target = indirect(element);
	if (!(target instanceof Typed) || !isImmutable(target)) return undefined;
	return typeof target.raw === "object" && target.raw !== null ? target.raw : undefined;
}

/**
 * Returns whether a value is a record from external data that can never change: a struct without methods, none of whose
 * fields a template can change.
 */
function isImmutable(value: Typed): boolean {
	return value.type.kind === "struct" && value.type.methods.size === 0 && !isMutable(value);
}

/** Aborts the analysis in `findCaptures` when a loop cannot be cached. It never leaves that function. */
class NotCacheable extends Error {}

/**
 * Returns the outer variables that a loop's body reads; undefined if the loop cannot be cached. The body may call the
 * functions that `isAllowed` accepts, and the bodies of its inner loops those that `isAllowedInInnerLoop` accepts.
 */
function findCaptures(
	loop: Branch,
	definitions: ReadonlyMap<string, List>,
	isAllowed: (name: string) => boolean,
	isAllowedInInnerLoop = isAllowed,
): readonly string[] | undefined {
	const captured = new Set<string>();
	const invoked = new Set<string>();
	let isInInnerLoop = false;

	function visitList(statements: List, outer: readonly string[]): void {
		const locals = [...outer];
		for (const node of statements) visitStatement(node, locals);
	}

	/** `locals` lists the variables that the loop's body itself declares; this function adds to it. */
	function visitStatement(node: Statement, locals: string[]): void {
		switch (node.kind) {
			case "text":
			case "break":
			case "continue":
				return;
			case "action":
				visitPipeline(node.pipe, locals);
				return;
			case "if":
			case "with":
			case "range": {
				const inner = [...locals];
				visitPipeline(node.pipe, inner);

				const wasInInnerLoop = isInInnerLoop;
				isInInnerLoop ||= node.kind === "range";
				visitList(node.body, inner);
				isInInnerLoop = wasInInnerLoop;

				if (node.otherwise !== undefined) visitList(node.otherwise, inner);
				return;
			}
			case "template": {
				if (node.pipe !== undefined) visitPipeline(node.pipe, locals);
				const definition = definitions.get(node.name);
				// A template that is undefined or recursive cannot be analyzed.
				if (definition === undefined || invoked.has(node.name)) throw new NotCacheable();
				invoked.add(node.name);
				visitList(definition, ["$"]);
				invoked.delete(node.name);
			}
		}
	}

	function visitPipeline(pipe: Pipe, locals: string[]): void {
		for (const { words } of pipe.commands) for (const word of words) visitOperand(word, locals);
		for (const name of pipe.variables) {
			if (!pipe.isAssignment) locals.push(name);
			// Assigning to an outer variable is a side effect, which cached output would not repeat.
			else if (!locals.includes(name)) throw new NotCacheable();
		}
	}

	function visitOperand(node: Operand, locals: string[]): void {
		const mayCall = isInInnerLoop ? isAllowedInInnerLoop : isAllowed;
		if (node.kind === "identifier" && !mayCall(node.name)) throw new NotCacheable();
		if (node.kind === "variable" && !locals.includes(node.name)) {
			// Only the first field is included: `$a.b.c` is captured as `$a.b`.
			captured.add([node.name, ...node.path.slice(0, 1)].join("."));
		}
		if (node.kind === "chain") visitOperand(node.start, locals);
		if (node.kind === "pipe") visitPipeline(node, locals);
	}

	// With `=`, the loop itself assigns to outer variables.
	if (loop.pipe.isAssignment) return undefined;
	try {
		visitList(loop.body, loop.pipe.variables);
	} catch (thrown) {
		if (thrown instanceof NotCacheable) return undefined;
		throw thrown;
	}

	return [...captured];
}
