import { type Signal, useSignal } from "@preact/signals";
import type { ComponentChildren, TargetedMouseEvent } from "preact";
import type { State } from "../health.ts";
import { showBlanks } from "../words.ts";
import { Icon, type IconName } from "./icon.tsx";
import { Rows } from "./rows.tsx";
import { StateIcon } from "./state.tsx";

export interface Column<Row> {
	readonly label: string;
	/** Shown instead of the label, which screen readers still announce. */
	readonly head?: ComponentChildren;
	/** In pixels or as a percentage. Columns without a width share the rest. */
	readonly width?: number | string;
	/**
	 * The CSS classes of the cells. `end` aligns a cell to the right. On a phone, each row has two lines, and a cell is
	 * hidden unless it has one of these classes: `beside` (next to the name), `below` (under the name), or
	 * `after` (next to the `below` cell).
	 */
	readonly class?: string;
	readonly cell: (row: Row) => ComponentChildren;
}

type RowKeys = Signal<ReadonlySet<string>>;

export interface TableProps<Row> {
	readonly label: string;
	readonly rows: readonly Row[];
	readonly rowKey: (row: Row) => string;
	/** The first column holds the row names. */
	readonly columns: readonly Column<Row>[];
	/** `compact` makes the rows shorter, and `headless` hides the header. */
	readonly class?: string;
	/** Returns the content below an open row. */
	readonly details?: (row: Row) => ComponentChildren;
	/** The keys of the open rows, if the caller controls them. */
	readonly open?: RowKeys;
	/** Returns a row's name for the label of its expand button. Without it, rows have no such button. */
	readonly rowName?: (row: Row) => string;
	/** Returns the actions for the selected rows. Without it, rows cannot be selected. */
	readonly actions?: (rows: readonly Row[]) => ComponentChildren;
	/** Shown below the rows. */
	readonly children?: ComponentChildren;
}

/** Adds a key to a set, or removes it if it is already there. */
export function toggleKey(keys: RowKeys, key: string): void {
	const next = new Set(keys.value);
	if (!next.delete(key)) next.add(key);
	keys.value = next;
}

/** A table of any length. All collapsed rows have the same height. */
export function Table<Row>(props: TableProps<Row>) {
	const { label, rows, rowKey, columns, details, rowName, actions, children } = props;
	const localOpen = useSignal<ReadonlySet<string>>(new Set());
	const open = props.open ?? localOpen;

	const selection = useSignal<ReadonlySet<string>>(new Set());
	const selected = selection.value.size === 0 ? [] : rows.filter((row) => selection.value.has(rowKey(row)));
	const select = (chosen: readonly Row[]) => {
		selection.value = new Set(chosen.map(rowKey));
	};

	return (
		<div class="box">
			<table class={`rows ${props.class ?? ""}`} aria-label={label} aria-rowcount={rows.length + 1}>
				<thead>
					<tr aria-rowindex={1}>
						{actions && (
							<td class="pick">
								<input
									type="checkbox"
									aria-label="Select all"
									checked={selected.length === rows.length}
									onChange={() => select(selected.length < rows.length ? rows : [])}
								/>
							</td>
						)}
						{columns.map(({ label: text, head, width, class: classes }) => (
							<th
								key={text}
								scope="col"
								class={classes}
								style={{ width: typeof width === "number" ? `${width}px` : width }}
							>
								<span class={head === undefined ? undefined : "hidden"}>{text}</span>
								{head}
							</th>
						))}
						{rowName && <td class="opener" />}
					</tr>
				</thead>
				<Rows rows={rows} rowKey={rowKey} isOpen={(row) => open.value.size > 0 && open.value.has(rowKey(row))}>
					{(row, attributes) => {
						const key = rowKey(row);
						const expandedContent = open.value.has(key) ? details?.(row) : undefined;
						const isSelected = selection.value.has(key);

						return (
							<>
								<tr
									{...attributes}
									class={isSelected ? "selected" : expandedContent ? "open" : undefined}
									onClick={openRow}
								>
									{actions && (
										<td class="pick">
											<input
												type="checkbox"
												aria-label={`Select ${key}`}
												checked={isSelected}
												onChange={() => toggleKey(selection, key)}
											/>
										</td>
									)}
									{columns.map(({ label: text, class: classes, cell }, at) =>
										at === 0 ? (
											<th key={text} scope="row">
												{cell(row)}
											</th>
										) : (
											<td key={text} class={classes}>
												{cell(row)}
											</td>
										),
									)}
									{rowName && (
										<td class="opener">
											<button
												type="button"
												class="plain small square"
												data-row
												aria-expanded={open.value.has(key)}
												aria-label={`Details of ${rowName(row)}`}
												onClick={() => toggleKey(open, key)}
											>
												<Icon name="right" />
											</button>
										</td>
									)}
								</tr>
								{expandedContent && (
									<tr class="details">
										<td colSpan={columns.length + (actions ? 1 : 0) + (rowName ? 1 : 0)}>{expandedContent}</td>
									</tr>
								)}
							</>
						);
					}}
				</Rows>
			</table>
			{children}
			{selected.length > 0 && (
				<fieldset class="selection" aria-label="Selection">
					<b>{selected.length} selected</b>
					{actions?.(selected)}
					<button type="button" class="plain" onClick={() => select([])}>
						Clear selection
					</button>
				</fieldset>
			)}
		</div>
	);
}

/**
 * Handles a click on a row by clicking its main link or button, which is marked with `data-row`. Does nothing if the
 * user clicked another control or selected text.
 */
function openRow({ target, currentTarget }: TargetedMouseEvent<HTMLElement>): void {
	if ((target as Element).closest("a, button, .pick") !== null || getSelection()?.type === "Range") return;
	currentTarget.querySelector<HTMLElement>("[data-row]")?.click();
}

interface NameProps {
	readonly text: string;
	readonly state?: State;
	readonly icon?: IconName;
	/** The page that the row opens. */
	readonly href?: string;
	/** A muted prefix, such as a key's folder. */
	readonly before?: string;
	/** A muted suffix, which is hidden on phones. */
	readonly kind?: string;
}

/** The first cell of a row. A long name is truncated at the start, because names usually differ at the end. */
export function Name({ text, state, icon, href, before = "", kind }: NameProps) {
	const name = (
		<bdi dir="ltr">
			{before !== "" && <span class="quiet">{before}</span>}
			{showBlanks(text)}
		</bdi>
	);

	return (
		<span class="lead">
			{state && <StateIcon state={state} />}
			{icon && <Icon name={icon} />}{" "}
			{href === undefined ? (
				<span class="tail" title={before + text}>
					{name}
				</span>
			) : (
				<a class="tail" data-row href={href} title={before + text}>
					{name}
				</a>
			)}{" "}
			{kind && <span class="quiet wide">{kind}</span>}
		</span>
	);
}
