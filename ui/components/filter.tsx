import { type State, severity } from "../health.ts";
import { getParameter, setParameter } from "../router.ts";
import { ActiveFilters, Choice, SearchField, Segments } from "./choices.tsx";
import { Icon } from "./icon.tsx";
import { Menu } from "./menu.tsx";

/** The options of the State menu: the value of the `status` query parameter, and its label. */
const stateOptions = [
	["", "All"],
	["problem", "Problems"],
	["critical", "Down"],
	["ejected", "Ejected"],
	["warning", "Warning"],
	["maintenance", "In maintenance"],
	["starting", "Starting"],
	["passing", "Healthy"],
	["none", "No checks"],
] as const;

/** Maximum number of tags in the menu. Others can be typed into the filter. */
const tagsMax = 500;

interface FilterBarProps {
	readonly label: string;
	readonly rows: readonly Pick<FilteredRow, "state" | "tags">[];
	/** Whether the rows have a `changedAt` to sort by. */
	readonly hasTimes?: boolean;
}

/** The filter controls of a list. The less common ones are in a menu. */
export function FilterBar({ label, rows, hasTimes = false }: FilterBarProps) {
	const tag = getParameter("tag");
	const rowTags = [...new Set(rows.flatMap(({ tags = [] }) => tags))]
		.filter((each) => each !== "")
		.sort()
		.slice(0, tagsMax);
	// The chosen tag must be in the menu, even if no row has it.
	const tags = tag === "" || rowTags.includes(tag) ? rowTags : [tag, ...rowTags];
	const problemCount = rows.filter(({ state }) => isProblem(state)).length;
	// A page also has no rows while it cannot read them.
	const withCount = (text: string, count: number) => (rows.length === 0 ? text : `${text} ${count}`);

	return (
		<>
			<SearchField label={label} />
			<ActiveFilters names={getParameter("status") === "problem" ? ["tag"] : ["tag", "status"]} />
			<Segments
				name="status"
				label="Show"
				options={[
					["", withCount("All", rows.length)],
					["problem", withCount("Problems", problemCount)],
				]}
			/>
			<Menu text={<Icon name="queries" />} label="More filters and sorting" class="square">
				<Choice name="status" label="State" options={stateOptions} />
				{tags.length > 0 && (
					<Choice name="tag" label="Tag" options={[["", "Any"], ...tags.map((each) => [each, each] as const)]} />
				)}
				<Choice
					name="sort"
					label="Sort"
					options={[
						["", "Worst first"],
						["name", "Name"],
						...(hasTimes ? [["changed", "Latest change"] as const] : []),
					]}
				/>
			</Menu>
		</>
	);
}

/** Returns whether a state is worse than healthy. Worse states have lower severity numbers. */
function isProblem(state: State): boolean {
	return severity[state] < severity.passing;
}

export interface FilteredRow {
	readonly name: string;
	readonly state: State;
	/** The lowercase texts that the filter searches. */
	readonly texts: readonly string[];
	readonly tags?: readonly string[];
	/** A further state in which the filter finds the row, such as that of a service's ejected instance. */
	readonly partState?: State | undefined;
	/** Time of the last change, in milliseconds since 1970. */
	readonly changedAt?: number | undefined;
}

/** The settings of `FilterBar`, as read from the URL. */
interface Filter {
	readonly words: readonly string[];
	/** A state, `problem` for all states worse than healthy, or empty for all rows. */
	readonly status: string;
	readonly tag: string;
	/** `name`, `changed` for the latest change first, or empty for the worst state first. */
	readonly sort: string;
}

export function currentFilter(): Filter {
	return {
		words: getParameter("filter")
			.toLowerCase()
			.split(/\s+/)
			.filter((word) => word !== ""),
		status: getParameter("status"),
		tag: getParameter("tag"),
		sort: getParameter("sort"),
	};
}

/** Returns the rows that match, in the chosen order. */
export function applyFilter<Row extends FilteredRow>(rows: readonly Row[], filter: Filter): readonly Row[] {
	const { words, status, tag, sort } = filter;
	return rows
		.filter(
			({ state, partState, texts, tags = [] }) =>
				(status === "" || state === status || partState === status || (status === "problem" && isProblem(state))) &&
				(tag === "" || tags.includes(tag)) &&
				words.every((word) => texts.some((text) => text.includes(word))),
		)
		.sort((a, b) => compareRows(a, b, sort) || (a.name < b.name ? -1 : 1));
}

/**
 * Compares two rows in the chosen order. Returns 0 when sorting by name, because the caller breaks all ties by name.
 */
function compareRows(a: FilteredRow, b: FilteredRow, sort: string): number {
	if (sort === "name") return 0;
	if (sort === "changed") return (b.changedAt ?? 0) - (a.changedAt ?? 0);
	return severity[a.state] - severity[b.state];
}

/** Returns whether each word of the current filter occurs in at least one of the texts. */
export function matchesFilter(...texts: readonly string[]): boolean {
	const all = texts.join("\n").toLowerCase();
	return currentFilter().words.every((word) => all.includes(word));
}

export function clearFilter(): void {
	for (const name of ["filter", "status", "tag"]) setParameter(name, "");
}

export function NoMatches() {
	return (
		<p class="empty">
			Nothing matches the filter.
			<button type="button" onClick={clearFilter}>
				Clear filter
			</button>
		</p>
	);
}
