import { useSignal } from "@preact/signals";
import { Fragment, type JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { findVisibleRange, fullRenderMax, planRows } from "./visible-rows.ts";

/** The distance above and below the viewport within which rows are rendered in advance. */
const marginPx = 600;
/** The assumed row height until a row has been measured. */
const rowHeightPxDefault = 44;

interface RowsProps<Row> {
	readonly rows: readonly Row[];
	readonly rowKey: (row: Row) => string;
	/**
	 * Returns whether a row is expanded. Such a row is rendered even off-screen, because it is taller than the others.
	 */
	readonly isOpen?: (row: Row) => boolean;
	/** Renders a row: a `<tr>` with the given attributes, followed by more of them if the row is expanded. */
	readonly children: (row: Row, attributes: RowAttributes) => JSX.Element;
}

/** The attributes of a row's `<tr>`: its position for screen readers, its index in the list, and its key. */
export interface RowAttributes {
	readonly "aria-rowindex": number;
	readonly "data-at": number;
	readonly "data-key": string;
}

/**
 * The body of a long table (virtual scrolling). Only the rows near the viewport are rendered. Each run of other rows is
 * replaced by a spacer, whose height can be calculated because all collapsed rows have the same height. The focused row
 * is always rendered, so that keyboard navigation continues from there. The table needs an `aria-rowcount`.
 */
export function Rows<Row>({ rows, rowKey, isOpen = () => false, children }: RowsProps<Row>) {
	const body = useRef<HTMLTableSectionElement>(null);
	const range = useSignal({ first: 0, end: fullRenderMax });
	const height = useSignal(rowHeightPxDefault);
	const focusedKey = useSignal("");
	const isLong = rows.length > fullRenderMax;

	useEffect(() => {
		if (!isLong) return;

		let frame = 0;
		const measure = () => {
			frame = 0;
			const { blocks, rowHeight } = measureBlocks(body.current);
			const visibleRange = findVisibleRange(blocks, -marginPx, innerHeight + marginPx);
			if (rowHeight > 0) height.value = rowHeight;

			// Set the range only if it has changed, because a new object would cause a render.
			if (visibleRange === undefined) return;
			if (visibleRange.first !== range.peek().first || visibleRange.end !== range.peek().end)
				range.value = visibleRange;
		};

		const scheduleMeasure = () => {
			frame ||= requestAnimationFrame(measure);
		};

		measure();
		addEventListener("scroll", scheduleMeasure, { passive: true });
		addEventListener("resize", scheduleMeasure);

		return () => {
			cancelAnimationFrame(frame);
			removeEventListener("scroll", scheduleMeasure);
			removeEventListener("resize", scheduleMeasure);
		};
	}, [isLong, rows.length]);

	// Focused and expanded rows are rendered even if they are outside the range.
	const isPinned = (at: number) => {
		const row = rows[at];
		return row !== undefined && ((focusedKey.value !== "" && rowKey(row) === focusedKey.value) || isOpen(row));
	};

	return (
		<tbody
			ref={body}
			onFocusIn={({ target }) => {
				focusedKey.value = (target as Element).closest<HTMLElement>("[data-key]")?.dataset["key"] ?? "";
			}}
			onFocusOut={() => {
				focusedKey.value = "";
			}}
		>
			{planRows(rows.length, range.value, isPinned).map(({ at, count, isGap }) => {
				const row = rows[at];
				if (isGap || row === undefined)
					return <Gap key={`gap ${at}`} data-at={at} data-count={count} height={count * height.value} />;

				const key = rowKey(row);

				// `aria-rowindex` starts at 1, and the header is the first row.
				return (
					<Fragment key={key}>{children(row, { "aria-rowindex": at + 2, "data-at": at, "data-key": key })}</Fragment>
				);
			})}
		</tbody>
	);
}

interface GapProps {
	readonly "data-at": number;
	readonly "data-count": number;
	readonly height: number;
}

/**
 * A spacer with the height of the rows that are not rendered. Screen readers skip it, and get the total number of rows
 * from the table's `aria-rowcount`.
 */
function Gap({ height, ...position }: GapProps) {
	return <tr {...position} {...hiddenFromScreenReaders} class="gap" style={{ height: `${height}px` }} />;
}

const hiddenFromScreenReaders = { "aria-hidden": true } as const;

/** Measures the positions of a table's rows and gaps, and the height of a collapsed row. */
function measureBlocks(body: HTMLTableSectionElement | null) {
	let rowHeight = 0;
	const blocks = [...(body?.querySelectorAll<HTMLElement>("[data-at]") ?? [])].map((element) => {
		const { top, bottom } = element.getBoundingClientRect();
		const { at, count } = element.dataset;
		// Only gaps have a count, so this is a row.
		if (count === undefined) rowHeight ||= bottom - top;
		return { at: Number(at), count: Number(count ?? 1), top, bottom };
	});
	return { blocks, rowHeight };
}
