import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";

/**
 * The order is held for this long after the last pointer move or key press. After that, an unattended page shows the
 * worst rows first again.
 */
const holdMs = 60_000;

interface Rows<Row> {
	/** The rows that match the filter, in sort order. */
	readonly matching: readonly Row[];
	/** All rows, including those that do not or no longer match the filter. */
	readonly all: readonly Row[];
	readonly rowKey: (row: Row) => string;
	/** Identifies the filter and sort order. When it changes, the rows are sorted again immediately. */
	readonly view: string;
}

/**
 * Keeps rows in place while the pointer or the focus is in the list, so that no row moves just as it is clicked.
 * Returns the rows, and the event handlers for the list's element.
 */
export function useHeldOrder<Row>({ matching, all, rowKey, view }: Rows<Row>) {
	const isHovered = useSignal(false);
	const isFocused = useSignal(false);
	const lastActivityMs = useRef(0);
	const previous = useRef({ keys: [] as readonly string[], view: "" });

	const isInUse = (isHovered.value || isFocused.value) && performance.now() - lastActivityMs.current < holdMs;
	const keepsOrder = isInUse && previous.current.view === view;
	const rows = keepsOrder ? applyHeldOrder(previous.current.keys, { matching, all, rowKey }) : matching;
	previous.current = { keys: rows.map(rowKey), view };

	const recordActivity = () => {
		lastActivityMs.current = performance.now();
	};
	const createHandler = (flag: typeof isHovered, value: boolean) => () => {
		recordActivity();
		flag.value = value;
	};

	return {
		rows,
		handlers: {
			onPointerEnter: createHandler(isHovered, true),
			onPointerLeave: createHandler(isHovered, false),
			onFocusIn: createHandler(isFocused, true),
			onFocusOut: createHandler(isFocused, false),
			onPointerMove: recordActivity,
			onKeyDown: recordActivity,
		},
	};
}

/**
 * Returns the rows in the order of `keys`, followed by any new rows that match the filter. A row in `keys` is kept as
 * long as it exists, even if it no longer matches.
 */
export function applyHeldOrder<Row>(
	keys: readonly string[],
	{ matching, all, rowKey }: Omit<Rows<Row>, "view">,
): readonly Row[] {
	const rows = new Map(all.map((row) => [rowKey(row), row]));
	const heldKeys = new Set(keys);
	return [...keys.flatMap((key) => rows.get(key) ?? []), ...matching.filter((row) => !heldKeys.has(rowKey(row)))];
}
