import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import type { KvPageEntry } from "../../../protocol/api/index.ts";
import { searchKeys } from "../../api/keys.ts";
import { describeError } from "../../api/request.ts";
import { SearchField } from "../../components/choices.tsx";
import { Skeleton, Title } from "../../components/page.tsx";
import { getParameter, setParameter } from "../../router.ts";
import { KeyTable } from "./key-table.tsx";
import { writeCount } from "./tree.tsx";

/** The search starts once the user has stopped typing for this long. */
const debounceMs = 100;
/** Number of matches that are read at a time. */
const pageSize = 100;

/** The field for searching all keys. Its text is kept in the URL. */
export function KeySearch() {
	return (
		<search>
			<SearchField name="search" label="Search all keys" placeholder="Search all keys" />
			<label class="choice">
				<input
					type="checkbox"
					checked={getParameter("values") !== ""}
					onChange={({ currentTarget }) => setParameter("values", currentTarget.checked ? "1" : "")}
				/>{" "}
				Also in values
			</label>
		</search>
	);
}

interface SearchState {
	readonly entries: readonly KvPageEntry[];
	/** The cursor for the next page, or null if all keys have been searched. */
	readonly next: string | null;
	readonly isSearching: boolean;
	readonly failure: string;
}

const initialState: SearchState = { entries: [], next: null, isSearching: true, failure: "" };

interface SearchResultsProps {
	readonly words: string;
	readonly isInValues: boolean;
}

/** Searches all keys and lists the matches. Searches again after keys have changed. */
export function SearchResults({ words, isInValues }: SearchResultsProps) {
	const state = useSignal(initialState);
	const targetCount = useSignal(pageSize);

	// A running search ends first, so that frequent writes cannot keep it from ever ending.
	const isRunning = useRef(false);
	const searchedWriteCount = useRef(0);
	if (!isRunning.current) searchedWriteCount.current = writeCount.value;
	const lastQuery = useRef("");

	useEffect(() => {
		const controller = new AbortController();
		isRunning.current = true;

		// A repeated search leaves the page as it is until it is complete.
		const query = `${isInValues} ${targetCount.value} ${words}`;
		const isRepeated = query === lastQuery.current;
		lastQuery.current = query;
		if (!isRepeated) state.value = { ...state.peek(), isSearching: true };

		const search = async () => {
			let result = initialState;
			try {
				// The agent scans a limited number of keys per request, so a page may be empty and still be followed by
				// another.
				do {
					const options = { isInValues, after: result.next, limit: pageSize };
					const page = await searchKeys("", words, options, controller.signal);
					result = { ...initialState, entries: [...result.entries, ...page.Entries], next: page.Next };
					if (!isRepeated) state.value = result;
				} while (result.next !== null && result.entries.length < targetCount.value);
				isRunning.current = false;
				state.value = { ...result, isSearching: false };
			} catch (error) {
				if (controller.signal.aborted) return;
				isRunning.current = false;
				const failure = describeError(error);
				state.value = { ...result, isSearching: false, failure };
			}
		};

		const timer = setTimeout(() => void search(), debounceMs);
		return () => {
			clearTimeout(timer);
			controller.abort();
		};
	}, [words, isInValues, targetCount.value, searchedWriteCount.current]);

	const { entries, next, isSearching, failure } = state.value;
	const showMore = () => {
		targetCount.value = entries.length + pageSize;
	};
	const more = next !== null && !isSearching && (
		<p class="foot">
			The first {entries.length} matches are shown.{" "}
			<button type="button" class="small" onClick={showMore}>
				Show more
			</button>
		</p>
	);

	return (
		<>
			<Title text="Search results" />
			{failure !== "" && (
				<p class="notice critical" role="alert">
					The search failed: {failure}
				</p>
			)}
			{entries.length > 0 && <KeyTable entries={entries} label={(name) => name} more={more} />}
			{entries.length === 0 && isSearching && <Skeleton />}
			{entries.length === 0 && !isSearching && failure === "" && (
				<p class="empty">
					No key matches “{words}”.{" "}
					<button type="button" onClick={() => setParameter("search", "")}>
						Clear search
					</button>
				</p>
			)}
		</>
	);
}
