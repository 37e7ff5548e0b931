import { useSignal } from "@preact/signals";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { SearchResults } from "../../protocol/api/index.ts";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import { describeError } from "../api/request.ts";
import { search } from "../api/search.ts";
import { lostServers, routes } from "../api/situation.ts";
import { Dialog, showDialog } from "../components/dialog.tsx";
import { linkToKey } from "../pages/keys/link.ts";
import { linkTo, navigate } from "../router.ts";
import { sections } from "../sections.ts";
import { serversService } from "../situation.ts";
import { type PageAction, pageActions } from "./page-actions.ts";

interface Match {
	readonly kind: string;
	readonly text: string;
	readonly detail?: string;
	/** The URL to open, or a function to call. */
	readonly target: string | (() => void);
}

/** The search starts once the user has stopped typing for this long. */
const debounceMs = 100;
/** Maximum number of matching routes. The agent limits the other kinds. */
const routesMax = 10;

export function openSearch(): void {
	// Do not replace an open dialog, because its input would be lost.
	if (document.querySelector("dialog[open]") === null) showDialog(<SearchDialog actions={pageActions()} />);
}

/** Searches objects of all kinds, pages, and the current page's actions. Follows the ARIA combobox pattern. */
function SearchDialog({ actions }: { readonly actions: readonly PageAction[] }) {
	const text = useSignal("");
	const results = useSignal<{ readonly text: string; readonly matches: readonly Match[]; readonly failure?: string }>({
		text: "",
		matches: [],
	});
	const position = useSignal(0);
	/** Whether Enter was pressed before the results arrived. If so, the first match is opened as soon as they do. */
	const isEnterPending = useRef(false);
	const input = useRef<HTMLInputElement>(null);

	const query = text.value.trim();
	const hasCurrentResults = query === results.value.text;
	const matches = allMatches(query, results.value.matches, actions);

	const choose = (match: Match | undefined) => {
		if (match === undefined) return;
		input.current?.closest("dialog")?.close();
		if (typeof match.target === "string") navigate(match.target);
		else match.target();
	};

	// This is a layout effect, so that the previous search is cancelled as soon as a key is pressed. With a normal
	// effect, that search could still finish, and Enter would open one of its matches.
	useLayoutEffect(() => {
		if (query === "") {
			results.value = { text: "", matches: [] };
			return;
		}

		const controller = new AbortController();
		const timer = setTimeout(async () => {
			try {
				results.value = { text: query, matches: toMatches(await search(query, controller.signal)) };
			} catch (error) {
				if (controller.signal.aborted) return;
				results.value = { text: query, matches: [], failure: describeError(error) };
			}

			if (isEnterPending.current) choose(allMatches(query, results.value.matches, actions)[0]);
			isEnterPending.current = false;
		}, debounceMs);

		return () => {
			clearTimeout(timer);
			controller.abort();
		};
	}, [query]);

	// The arrow keys move the selection and wrap around. Enter opens the selected match, or waits for the results.
	const handleKey = (event: KeyboardEvent) => {
		const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
		if (step !== undefined) position.value = (position.value + step + matches.length) % (matches.length || 1);
		else if (event.key !== "Enter") return;
		else if (hasCurrentResults) choose(matches[position.value]);
		else isEnterPending.current = true;
		event.preventDefault();
	};

	return (
		<Dialog title="Search" isWide>
			<input
				ref={input}
				role="combobox"
				aria-label="Service, node, key, address or action"
				placeholder="Service, node, key, address or action"
				aria-expanded={matches.length > 0}
				aria-controls="matches"
				aria-activedescendant={matches.length > 0 ? `match-${position.value}` : undefined}
				autocomplete="off"
				spellcheck={false}
				value={text.value}
				onInput={({ currentTarget }) => {
					text.value = currentTarget.value;
					position.value = 0;
				}}
				onKeyDown={handleKey}
			/>
			<MatchList matches={matches} position={position.value} choose={choose} />
			<p class="quiet" role="status">
				{hasCurrentResults && (results.value.failure ?? (matches.length === 0 && "Nothing matches."))}
			</p>
		</Dialog>
	);
}

interface MatchListProps {
	readonly matches: readonly Match[];
	readonly position: number;
	readonly choose: (match: Match) => void;
}

function MatchList({ matches, position, choose }: MatchListProps) {
	const list = useRef<HTMLDivElement>(null);
	useEffect(() => {
		list.current?.querySelector("[aria-selected=true]")?.scrollIntoView({ block: "nearest" });
	}, [position]);

	return (
		<div ref={list} id="matches" role="listbox" aria-label="Matches" class="matches">
			{matches.map((match, index) => (
				// The search field keeps the focus and handles the keyboard, so an option needs only a click handler.
				// biome-ignore lint/a11y/useFocusableInteractive lint/a11y/useKeyWithClickEvents: see above
				<div
					key={index}
					id={`match-${index}`}
					role="option"
					aria-selected={index === position}
					onClick={() => choose(match)}
				>
					<span class="quiet">{match.kind}</span> <span>{match.text}</span> <span class="quiet">{match.detail}</span>
				</div>
			))}
		</div>
	);
}

/**
 * Combines the agent's matches with those that the page knows. Exact matches come first, because Enter opens the first.
 * disco's own keys come last.
 */
function allMatches(text: string, found: readonly Match[], actions: readonly PageAction[]): readonly Match[] {
	const isExact = (match: Match) => Number(match.text.toLowerCase() === text.toLowerCase());
	const isInternal = (match: Match) => Number(match.kind === "Key" && match.text.startsWith("disco/"));
	const all = [...found, ...findLost(text, found), ...findRoutes(text), ...findLocalMatches(text, actions)];
	return all.sort((a, b) => isExact(b) - isExact(a) || isInternal(a) - isInternal(b));
}

/** Returns the lost servers and their services, which have left the catalog but are still listed. */
function findLost(text: string, found: readonly Match[]): readonly Match[] {
	const lost = lostServers.value.flatMap(({ name, services }) => [
		createMatch("Node", name, "lost", "nodes", name),
		...services.map((service) => createMatch("Service", service, `lost with ${name}`, "services", service)),
	]);
	const isNew = ({ target }: Match) => !found.some((each) => each.target === target);
	return lost.filter((match) => text !== "" && match.text.toLowerCase().includes(text.toLowerCase()) && isNew(match));
}

/** Returns the routes whose addresses contain the text, which may be pasted from a browser's address bar. */
function findRoutes(text: string): readonly Match[] {
	const address = text.toLowerCase().replace(/^https?:\/\/|\/$/g, "");
	if (address === "") return [];

	const matching = routes.value.filter(({ route }) => route.Address.toLowerCase().includes(address));
	return matching.slice(0, routesMax).map(({ route }) => ({
		kind: "Route",
		text: route.Address,
		detail: `to ${route.Service}`,
		target: withFilter(linkTo("routes"), route.Address),
	}));
}

function withFilter(url: string, filter: string): string {
	return `${url}?filter=${encodeURIComponent(filter)}`;
}

/** Returns the pages and actions whose names contain the text. */
function findLocalMatches(text: string, actions: readonly PageAction[]): readonly Match[] {
	const all: readonly Match[] = [
		...actions.map(({ keys, label, control }) => ({
			kind: "Action",
			text: label,
			detail: keys,
			target: () => control.click(),
		})),
		...sections.map(({ path, label, key }) => ({
			kind: "Page",
			text: label,
			detail: `g ${key}`,
			target: linkTo(path),
		})),
	];

	return all.filter((match) => match.text.toLowerCase().includes(text.toLowerCase()));
}

/** Converts the agent's search results into matches, leaving out any whose section the UI does not show. */
function toMatches(results: SearchResults): readonly Match[] {
	const { Services, Nodes, Instances, Keys, Sessions, Queries } = results;
	const all: readonly (Match & { readonly section: string })[] = [
		...Services.map(({ Name }) => createMatch("Service", Name, "", "services", Name)),
		...Nodes.map(({ Node, Address }) => createMatch("Node", Node, Address, "nodes", Node)),
		...Instances.filter(({ Service }) => Service !== serversService).map((instance) => {
			const name = shortInstanceName(instance);
			return {
				...createMatch("Instance", name, `${instance.Service} at ${instance.Address}`, "services", []),
				target: withFilter(linkTo("services", instance.Service), name),
			};
		}),
		...Keys.map((key) => ({ ...createMatch("Key", key, "", "kv", []), target: linkToKey(key) })),
		...Queries.map(({ ID, Name }) => createMatch("Query", Name || ID, "", "queries", ID)),
		...Sessions.map(({ ID, Name, Node }) => ({
			...createMatch("Session", Name || ID, `${ID.slice(0, 8)} on ${Node}`, "locks", []),
			target: withFilter(linkTo("locks"), ID),
		})),
	];

	return all.filter(({ section }) => sections.some(({ path }) => path === section));
}

function createMatch(kind: string, text: string, detail: string, section: string, path: string | readonly string[]) {
	return { kind, text, detail, section, target: linkTo(section, path) };
}
