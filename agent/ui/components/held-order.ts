import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";

/**
 * The order is held for this long after the last pointer move or key press. After that, an unattended page shows the
 * worst rows first again.
 */
const heldMs = 60_000;

interface Rows<Row> {
	/** The rows that match the filter, in sort order. */
	readonly matching: readonly Row[];
	/** All rows, including those that do not or no longer match the filter. */
	readonly all: readonly Row[];
	readonly keyOf: (row: Row) => string;
	/** Identifies the filter and sort order. When it changes, the rows are sorted again immediately. */
	readonly view: string;
}

/**
 * Keeps rows in place while the pointer or the focus is in the list, so that no row moves just as it is clicked.
 * Returns the rows, and the event handlers for the list's element.
 */
export function useHeldOrder<Row>({ matching, all, keyOf, view }: Rows<Row>) {
	const isPointed = useSignal(false);
	const isFocused = useSignal(false);
	const activeAt = useRef(0);
	const last = useRef({ keys: [] as readonly string[], view: "" });

	const isInUse = (isPointed.value || isFocused.value) && performance.now() - activeAt.current < heldMs;
	const keepsOrder = isInUse && last.current.view === view;
	const rows = keepsOrder ? inOrder(last.current.keys, { matching, all, keyOf }) : matching;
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
		handlers: {
			onPointerEnter: set(isPointed, true),
			onPointerLeave: set(isPointed, false),
			onFocusIn: set(isFocused, true),
			onFocusOut: set(isFocused, false),
			onPointerMove: touch,
			onKeyDown: touch,
		},
	};
}

/**
 * Returns the rows in the order of `keys`, followed by any new rows that match the filter. A row in `keys` is kept as
 * long as it exists, even if it no longer matches.
 */
export function inOrder<Row>(
	keys: readonly string[],
	{ matching, all, keyOf }: Omit<Rows<Row>, "view">,
): readonly Row[] {
	const rows = new Map(all.map((row) => [keyOf(row), row]));
	const known = new Set(keys);
	return [...keys.flatMap((key) => rows.get(key) ?? []), ...matching.filter((row) => !known.has(keyOf(row)))];
}
