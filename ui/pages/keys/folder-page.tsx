import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import type { KvPage, KvPageEntry } from "../../../protocol/api/index.ts";
import { baseName } from "../../api/key-names.ts";
import { readFolder } from "../../api/keys.ts";
import { useLive } from "../../api/live.ts";
import { denialBeforeName, denialFor } from "../../api/permissions.ts";
import { describeError } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { Menu } from "../../components/menu.tsx";
import { notify } from "../../components/notices.tsx";
import { Empty, Loaded } from "../../components/page.tsx";
import { pluralize } from "../../words.ts";
import { withActions } from "./actions.ts";
import { KeyTable } from "./key-table.tsx";
import { KeyTitle } from "./key-title.tsx";
import { MoveActions } from "./move-actions.tsx";

interface FolderPageProps {
	/** Empty for the root folder. */
	readonly name: string;
	/** Whether the dialog for a new key opens with the page. */
	readonly isNew: boolean;
}

/** Lists the contents of a folder. */
export function FolderPage({ name, isNew }: FolderPageProps) {
	const live = useLive((signal) => readFolder(name, "", signal)).value;
	const create = withActions(({ promptForNewKey }) => promptForNewKey(name));
	useEffect(() => {
		if (isNew) create();
	}, []);

	return (
		<>
			<KeyTitle name={name} badge={live.value && <span class="tag">{pluralize(live.value.Total, "key")}</span>}>
				<FolderActions name={name} create={create} />
			</KeyTitle>
			<Loaded live={live}>
				{(page) =>
					page.Entries.length === 0 ? (
						<Empty>
							This folder is empty. Choose “New key” to create a key, or “Import” in the menu to load a file.
						</Empty>
					) : (
						<Entries folder={name} page={page} />
					)
				}
			</Loaded>
		</>
	);
}

function FolderActions({ name, create }: { readonly name: string; readonly create: () => void }) {
	const denial = denialFor({ Resource: "key", Access: "write", Segment: name }).value;
	return (
		<>
			<Button isPrimary shortcut="n" denial={denialBeforeName} onClick={create}>
				New key
			</Button>
			<Menu text="More">
				{name !== "" && <MoveActions name={name} denial={denial} />}
				<Button denial={denialBeforeName} onClick={withActions(({ promptForImport }) => promptForImport(name))}>
					Import
				</Button>
				<Button onClick={withActions(({ downloadKeys }) => downloadKeys([name]))}>Export</Button>
			</Menu>
		</>
	);
}

/** The entries after the first page. */
interface LaterPages {
	readonly entries: readonly KvPageEntry[];
	readonly next: string | null;
}

/** Reads pages, starting at the cursor `from`, until it has at least `count` entries or reaches the end. */
async function readLaterPages(
	folder: string,
	from: string | null,
	count: number,
	signal: AbortSignal,
): Promise<LaterPages> {
	const entries: KvPageEntry[] = [];
	let next = from;
	while (next !== null && entries.length < count) {
		const { value } = await readFolder(folder, next, signal);
		entries.push(...value.Entries);
		next = value.Next;
	}
	return { entries, next };
}

/**
 * Lists the entries of a folder. The agent returns 1,000 at a time. `page` is the first page, which is kept up to date.
 * Any additional pages that the user has loaded are reread whenever it changes.
 */
function Entries({ folder, page }: { readonly folder: string; readonly page: KvPage }) {
	const laterPages = useSignal<LaterPages | undefined>(undefined);

	useEffect(() => {
		const count = laterPages.peek()?.entries.length;
		if (count === undefined) return;
		const controller = new AbortController();
		readLaterPages(folder, page.Next, count, controller.signal).then(
			(pages) => {
				laterPages.value = pages;
			},
			() => {
				// The page already reports that the agent is unreachable. The entries are reread on the next change.
			},
		);
		return () => controller.abort();
	}, [page]);

	// After a change, an entry may be in both the new first page and an old later page. List it only once.
	const firstPageNames = new Set(page.Entries.map(({ Name: name }) => name));
	const entries = [
		...page.Entries,
		...(laterPages.value?.entries ?? []).filter(({ Name: name }) => !firstPageNames.has(name)),
	];
	const next = laterPages.value === undefined ? page.Next : laterPages.value.next;

	const showMore = async () => {
		const pagesAtStart = laterPages.peek();
		try {
			const pages = await readLaterPages(folder, next, 1, AbortSignal.timeout(10_000));
			// Discard the result if the folder has changed and all entries were reread in the meantime.
			if (laterPages.peek() === pagesAtStart)
				laterPages.value = { ...pages, entries: [...(pagesAtStart?.entries ?? []), ...pages.entries] };
		} catch (error) {
			notify(`Failed to load more names: ${describeError(error)}`);
		}
	};

	const more = next !== null && <LoadMore key={next} count={entries.length} show={() => void showMore()} />;
	return <KeyTable entries={entries} label={baseName} more={more} />;
}

/** Loads the next page when it is about to scroll into view. */
function LoadMore({ count, show }: { readonly count: number; readonly show: () => void }) {
	const footer = useRef<HTMLParagraphElement>(null);
	useEffect(() => {
		// A busy browser may report several intersection changes in one call, so check all of them.
		const observer = new IntersectionObserver(
			(observations) => observations.some(({ isIntersecting }) => isIntersecting) && show(),
			{
				rootMargin: "1000px",
			},
		);
		if (footer.current !== null) observer.observe(footer.current);
		return () => observer.disconnect();
	}, []);

	return (
		<p ref={footer} class="foot">
			The first {count.toLocaleString()} names are shown.{" "}
			<button type="button" class="small" onClick={show}>
				Show more
			</button>
		</p>
	);
}
