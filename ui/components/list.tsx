import { applyFilter, clearFilter, currentFilter, type FilteredRow, NoMatches } from "./filter.tsx";
import { useHeldOrder } from "./held-order.ts";
import { Table, type TableProps } from "./table.tsx";

/** A table that applies the filter in the URL, and keeps its rows in place while the user interacts with it. */
export function List<Row extends FilteredRow>({ rows: all, children, ...tableProps }: TableProps<Row>) {
	const filter = currentFilter();
	const matching = applyFilter(all, filter);
	const { rows, handlers } = useHeldOrder({ matching, all, rowKey: tableProps.rowKey, view: JSON.stringify(filter) });
	if (rows.length === 0) return <NoMatches />;

	return (
		<div {...handlers}>
			<Table {...tableProps} rows={rows}>
				{children}
				{rows.length < all.length && (
					<p class="foot">
						Showing {rows.length} of {all.length}
						<button type="button" class="plain small" onClick={clearFilter}>
							Clear filter
						</button>
					</p>
				)}
			</Table>
		</div>
	);
}
