import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";

/** The order is kept for this long after the pointer last moved or a key was pressed, so that an unattended page shows the worst rows first. */
const heldMs = 60_000;

interface Rows<Row> {
	/** Rows in the order of the list. */
	readonly matching: readonly Row[];
	/** All rows, also those that do not match the filter (any more). */
	readonly all: readonly Row[];
	readonly keyOf: (row: Row) => string;
	/** Identifies filter and sort order. If it changes, the order is made anew. */
	readonly view: string;
}

/**
 * Keeps rows in their places while the pointer or the focus is in the list, so that no row moves away from under a click. Returns the rows, and
 * the attributes for the list's element.
 */
export function useHeldOrder<Row>({ matching, all, keyOf, view }: Rows<Row>) {
	const isPointed = useSignal(false);
	const isFocused = useSignal(false);
	const activeAt = useRef(0);
	const last = useRef({ keys: [] as readonly string[], view: "" });
	const isUsed = (isPointed.value || isFocused.value) && performance.now() - activeAt.current < heldMs;
	const rows = isUsed && last.current.view === view ? inOrder(last.current.keys, { matching, all, keyOf }) : matching;
	last.current = { keys: rows.map(keyOf), view };
	const touch = () => {
		activeAt.current = performance.now();
	};
	const set = (flag: typeof isPointed, value: boolean) => () => {
		touch();
		flag.value = value;
	};
	return {
		rows,
		whileUsed: {
			onPointerEnter: set(isPointed, true),
			onPointerLeave: set(isPointed, false),
			onFocusIn: set(isFocused, true),
			onFocusOut: set(isFocused, false),
			onPointerMove: touch,
			onKeyDown: touch,
		},
	};
}

/** Returns the rows with these keys that still exist, followed by new ones. */
export function inOrder<Row>(
	keys: readonly string[],
	{ matching, all, keyOf }: Omit<Rows<Row>, "view">,
): readonly Row[] {
	const rows = new Map(all.map((row) => [keyOf(row), row]));
	const known = new Set(keys);
	return [...keys.flatMap((key) => rows.get(key) ?? []), ...matching.filter((row) => !known.has(keyOf(row)))];
}
