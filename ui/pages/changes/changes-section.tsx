import { type Signal, useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { useLive } from "../../api/live.ts";
import { describeError } from "../../api/request.ts";
import { chooseRange, chosenRange, readTimeline, type TimelineQuery } from "../../api/timeline.ts";
import { ActiveFilters, Choice, SearchField } from "../../components/choices.tsx";
import { Empty, Loaded, Title } from "../../components/page.tsx";
import { formatTime } from "../../components/time.tsx";
import { TimeChoice } from "../../components/timeline-bars.tsx";
import { getParameter, setParameter } from "../../router.ts";
import { type ChangeList, withNewest, withOlder } from "./change-list.ts";
import { ChangeRows } from "./change-rows.tsx";

const kindOptions = [
	["", "All"],
	["check", "Health"],
	["service,node", "Registrations"],
	["key", "Keys"],
	["lock,session", "Locks"],
	["leader", "Leader"],
] as const;

/** The filter is applied once the user has stopped typing for this long. */
const debounceMs = 300;

/** Shows what changed, when, and who changed it. */
export function ChangesSection() {
	const query = {
		search: getParameter("filter"),
		kind: getParameter("kind"),
		service: getParameter("service"),
		node: getParameter("node"),
		key: getParameter("key"),
		since: `${chosenRange().minutes}m`,
	};
	const list = useSignal<ChangeList | undefined>(undefined);
	const since = list.value?.since;

	return (
		<>
			<Title text="Changes" about={since !== undefined && `The history begins at ${formatTime(since)}.`}>
				<Filters />
			</Title>
			<Changes key={JSON.stringify(query)} query={query} list={list} />
		</>
	);
}

function Filters() {
	const timer = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
	// The text that the user has typed but that is not in the URL yet.
	const pendingText = useSignal<string | undefined>(undefined);

	// Cancel the timer on unmount, so that it does not set the filter on another page.
	useEffect(() => () => clearTimeout(timer.current), []);

	const search = (text: string) => {
		clearTimeout(timer.current);
		pendingText.value = text;
		timer.current = setTimeout(() => {
			setParameter("filter", text);
			pendingText.value = undefined;
		}, debounceMs);
	};

	return (
		<>
			<SearchField label="Filter by service, node, key or person" typed={pendingText.value} onInput={search} />
			<ActiveFilters names={["service", "node", "key"]} />
			<Choice name="kind" label="Kind" options={kindOptions} />
			<TimeChoice />
		</>
	);
}

interface ChangesProps {
	readonly query: TimelineQuery;
	readonly list: Signal<ChangeList | undefined>;
}

function Changes({ query, list }: ChangesProps) {
	const live = useLive(async (signal) => {
		const page = await readTimeline(query, signal);
		list.value = withNewest(list.peek(), page.value);
		return page;
	}).value;

	// Clear the list on unmount, so that the results of the next query are not merged into it.
	useEffect(
		() => () => {
			list.value = undefined;
		},
		[],
	);

	return (
		<Loaded live={live}>
			{() => {
				const { entries = [], next } = list.value ?? {};
				return (
					<>
						<ChangeRows entries={entries}>{next === undefined && <NoChanges />}</ChangeRows>
						{next !== undefined && <OlderChanges key={next} after={next} query={query} list={list} />}
					</>
				);
			}}
		</Loaded>
	);
}

/** A button that loads older changes. It also loads them when it scrolls into view. */
function OlderChanges({ query, list, after }: ChangesProps & { readonly after: string }) {
	const button = useRef<HTMLButtonElement>(null);
	const failure = useSignal("");

	const load = async () => {
		try {
			const { value } = await readTimeline({ ...query, after }, AbortSignal.timeout(30_000));
			if (list.value?.next === after) list.value = withOlder(list.value, value);
		} catch (error) {
			failure.value = describeError(error);
		}
	};

	useEffect(() => {
		const observer = new IntersectionObserver((observations) => {
			if (observations.some(({ isIntersecting }) => isIntersecting)) void load();
		});
		if (button.current !== null) observer.observe(button.current);
		return () => observer.disconnect();
	}, []);

	return (
		<p class="empty">
			{failure.value !== "" && <>Failed to load older changes: {failure.value} </>}
			<button ref={button} type="button" aria-keyshortcuts="[" onClick={() => void load()}>
				Show older changes
			</button>
		</p>
	);
}

function NoChanges() {
	const names = ["filter", "kind", "service", "node", "key"].filter((name) => getParameter(name) !== "");
	const { label, minutes } = chosenRange();
	const clear = () => {
		for (const name of names) setParameter(name, "");
	};

	return (
		<Empty>
			Nothing {names.length === 0 ? "changed" : "that matches the filter changed"} in the last{" "}
			{minutes === 60 ? "hour" : label}.{" "}
			{names.length > 0 && (
				<button type="button" onClick={clear}>
					Clear filter
				</button>
			)}{" "}
			{chosenRange().value !== "24h" && (
				<button type="button" onClick={() => chooseRange("24h")}>
					Show the last 24 hours
				</button>
			)}
		</Empty>
	);
}
