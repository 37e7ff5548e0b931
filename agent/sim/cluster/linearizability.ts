/**
 * An operation on a single register.
 *
 * All written values are unique, so a value identifies the write that a read saw. `undefined` is the value before the
 * first write and after a delete.
 */
export type RegisterOperation =
	| { readonly kind: "read"; readonly value: string | undefined }
	| { readonly kind: "write"; readonly value: string | undefined }
	/** Writes if the register holds `expected`. `success` is undefined if the outcome is unknown. */
	| {
			readonly kind: "cas";
			readonly expected: string | undefined;
			readonly value: string;
			readonly success: boolean | undefined;
	  };

export interface TimedOperation {
	readonly client: string;
	readonly operation: RegisterOperation;
	readonly invokedMs: number;
	/**
	 * Infinity if the operation never returned. It may then have taken effect at any time after `invokedMs`, or not at
	 * all.
	 */
	readonly returnedMs: number;
}

/** The invocation or the return of an operation, as a node in a doubly linked list that is sorted by time. */
interface Event {
	readonly operation: RegisterOperation;
	readonly id: number;
	/** The operation's return event; undefined if this is a return event itself. */
	readonly returned: Event | undefined;
	previous: Event | undefined;
	next: Event | undefined;
}

/** Maximum number of search steps. A history that needs more is too complex to decide. */
const stepsMax = 5_000_000;

/**
 * Returns whether the operations could have taken effect one at a time, each between its invocation and its return
 * (Herlihy & Wing 1990).
 *
 * It uses the backtracking search of Wing & Gong. The search walks the list of events, picks an invoked operation to
 * take effect next, removes it from the list, and starts over. Reaching the return of an operation that has not been
 * picked is a dead end. Lowe's cache of visited states avoids searching the same state twice.
 */
export function isLinearizable(history: readonly TimedOperation[]): boolean {
	const head = buildEventList(history);
	const visitedStates = new Set<string>();
	const linearized = new Set<number>();
	const stack: { readonly event: Event; readonly value: string | undefined }[] = [];
	let value: string | undefined;
	let event = head.next;

	for (let steps = 0; head.next !== undefined; steps++) {
		if (steps > stepsMax)
			throw new Error(`the linearizability check gave up after ${stepsMax} steps; simplify the history`);

		// At an invocation, try to let the operation take effect next. Skip it if that is impossible or leads to a known
		// state.
		if (event?.returned !== undefined) {
			const after = apply(event.operation, value);
			if (after !== undefined) {
				linearized.add(event.id);
				const key = cacheKey(linearized, after.value);
				if (!visitedStates.has(key)) {
					visitedStates.add(key);
					stack.push({ event, value });
					value = after.value;
					unlink(event);
					event = head.next;
					continue;
				}
				linearized.delete(event.id);
			}

			event = event.next;
			continue;
		}

		// This operation has returned but has not been linearized yet, so the last choice was wrong. Backtrack.
		const last = stack.pop();
		if (last === undefined) return false;
		value = last.value;
		linearized.delete(last.event.id);
		relink(last.event);
		event = last.event.next;
	}

	return true;
}

/** Returns the register's value after the operation, or undefined if the operation's outcome is impossible. */
function apply(
	operation: RegisterOperation,
	value: string | undefined,
): { readonly value: string | undefined } | undefined {
	switch (operation.kind) {
		case "read":
			return operation.value === value ? { value } : undefined;
		case "write":
			return { value: operation.value };
		case "cas": {
			const matches = operation.expected === value;
			if (operation.success === undefined) return { value: matches ? operation.value : value };
			if (operation.success !== matches) return undefined;
			return { value: matches ? operation.value : value };
		}
	}
}

/**
 * Returns a short cache key for the set of linearized operations and the register's value. Operations are numbered in
 * order of invocation, so the set is mostly a contiguous prefix. The key holds the length of that prefix and lists only
 * the IDs beyond it.
 */
function cacheKey(linearized: ReadonlySet<number>, value: string | undefined): string {
	let prefixLength = 0;
	while (linearized.has(prefixLength)) prefixLength++;

	const beyond: number[] = [];
	for (const id of linearized) if (id > prefixLength) beyond.push(id);
	beyond.sort((a, b) => a - b);

	return `${prefixLength} ${beyond.join(",")} ${value ?? ""}`;
}

/** Builds a doubly linked list of all invocation and return events in time order, and returns its sentinel head. */
function buildEventList(history: readonly TimedOperation[]): Event {
	const timed: { readonly atMs: number; readonly isReturn: boolean; readonly event: Event }[] = [];
	const byInvocation = [...history].sort((a, b) => a.invokedMs - b.invokedMs);
	for (const [id, { operation, invokedMs, returnedMs }] of byInvocation.entries()) {
		const returned: Event = { operation, id, returned: undefined, previous: undefined, next: undefined };
		const invoked: Event = { operation, id, returned, previous: undefined, next: undefined };
		timed.push({ atMs: invokedMs, isReturn: false, event: invoked });
		timed.push({ atMs: returnedMs, isReturn: true, event: returned });
	}

	// At equal times, invocations come before returns. This makes the operations concurrent, which allows more orderings.
	timed.sort((a, b) => a.atMs - b.atMs || Number(a.isReturn) - Number(b.isReturn));

	const placeholder: RegisterOperation = { kind: "write", value: undefined };
	const head: Event = { operation: placeholder, id: -1, returned: undefined, previous: undefined, next: undefined };
	let last = head;
	for (const { event } of timed) {
		last.next = event;
		event.previous = last;
		last = event;
	}

	return head;
}

/** Unlinks an operation's invocation and return events from the list. */
function unlink(event: Event): void {
	for (const each of [event, event.returned]) {
		if (each === undefined) continue;
		if (each.previous !== undefined) each.previous.next = each.next;
		if (each.next !== undefined) each.next.previous = each.previous;
	}
}

/** Puts back the events that `unlink` removed. */
function relink(event: Event): void {
	for (const each of [event.returned, event]) {
		if (each === undefined) continue;
		if (each.previous !== undefined) each.previous.next = each;
		if (each.next !== undefined) each.next.previous = each;
	}
}
