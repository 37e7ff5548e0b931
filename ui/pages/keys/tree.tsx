import { signal, useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { KvPage } from "../../../protocol/api/index.ts";
import { baseName, isFolder } from "../../api/key-names.ts";
import { readFolder, readKeysIndex } from "../../api/keys.ts";
import { usePolled } from "../../api/tools.ts";
import { Icon } from "../../components/icon.tsx";
import { showBlanks } from "../../words.ts";
import { linkToKey } from "./link.ts";

/** Maximum number of names that the tree shows per folder. The folder's page shows them all. */
const namesMax = 200;

/** Counts the writes that this tab has made or noticed. The tree and the search results are reread when it changes. */
export const writeCount = signal(0);

/** Reloads the tree and the search results after a write. */
export function refreshTree(): void {
	writeCount.value += 1;
}

/** The folders that the user has expanded or collapsed. Any other folder is expanded if it contains the current key. */
const expandedByUser = signal<Readonly<Record<string, boolean>>>({});

/**
 * Shows the folders as a tree, in which the ancestors of the current key and any folders that the user has opened are
 * expanded. The contents of a folder are read only when it is expanded.
 */
export function Tree({ current }: { readonly current: string }) {
	// This polls, because a stream would take one more of the browser's six connections.
	const { value: index } = usePolled(readKeysIndex);
	useEffect(() => {
		if (index !== undefined) refreshTree();
	}, [index]);

	return (
		<section class="tree" aria-label="Folders">
			<Branch folder="" current={current} />
		</section>
	);
}

interface BranchProps {
	readonly folder: string;
	readonly current: string;
}

/** Lists the contents of one folder in the tree. */
function Branch({ folder, current }: BranchProps) {
	const page = useSignal<KvPage | undefined>(undefined);
	useEffect(() => {
		const controller = new AbortController();
		readFolder(folder, "", controller.signal).then(
			({ value }) => {
				page.value = value;
			},
			() => {
				// The page next to the tree reports the error. The tree is reread on the next navigation.
			},
		);
		return () => controller.abort();
	}, [writeCount.value, current]);

	if (page.value === undefined) return null;
	const { Entries: entries } = page.value;
	// The path to the current key is always shown, even beyond the limit.
	const shown = entries.filter(({ Name: name }, index) => index < namesMax || current.startsWith(name));

	return (
		<ul>
			{shown.map(({ Name: name, Count: count }) =>
				isFolder(name) ? (
					<Folder key={name} name={name} count={count} current={current} />
				) : (
					<li key={name}>
						<TreeLink name={name} current={current} />
					</li>
				),
			)}
			{shown.length < entries.length && (
				<li>
					<a href={linkToKey(folder)}>All names in {folder || "the root folder"}</a>
				</li>
			)}
		</ul>
	);
}

interface FolderProps {
	readonly name: string;
	readonly count: number | undefined;
	readonly current: string;
}

function Folder({ name, count, current }: FolderProps) {
	const isOpen = expandedByUser.value[name] ?? current.startsWith(name);
	const toggle = () => {
		expandedByUser.value = { ...expandedByUser.value, [name]: !isOpen };
	};

	return (
		<li>
			<button
				type="button"
				class="plain small square"
				aria-label={`Contents of ${name}`}
				aria-expanded={isOpen}
				onClick={toggle}
			>
				<Icon name="right" />
			</button>
			<TreeLink name={name} current={current} /> <span class="quiet">{count?.toLocaleString()}</span>
			{isOpen && <Branch folder={name} current={current} />}
		</li>
	);
}

function TreeLink({ name, current }: { readonly name: string; readonly current: string }) {
	return (
		<a href={linkToKey(name)} aria-current={name === current ? "page" : undefined}>
			{showBlanks(baseName(name))}
		</a>
	);
}
