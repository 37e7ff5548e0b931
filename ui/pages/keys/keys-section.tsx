import { isFolder } from "../../api/key-names.ts";
import { currentPage, getParameter } from "../../router.ts";
import { FolderPage } from "./folder-page.tsx";
import { parseKeyLocation } from "./key-location.ts";
import { KeyPage } from "./key-page.tsx";
import { KeySearch, SearchResults } from "./search.tsx";
import { Tree } from "./tree.tsx";

/** The KV browser. The tree and the search field stay in place while the rest of the page changes. */
export function KeysSection() {
	const { name, isNew } = parseKeyLocation(currentPage.value.path, getParameter("key"));
	const words = getParameter("search").trim();

	return (
		<div class="keys">
			<div>
				<KeySearch />
				<Tree current={name} />
			</div>
			<div class="stack">
				{words !== "" ? (
					<SearchResults words={words} isInValues={getParameter("values") !== ""} />
				) : isFolder(name) ? (
					<FolderPage key={name} name={name} isNew={isNew} />
				) : (
					<KeyPage key={name} name={name} />
				)}
			</div>
		</div>
	);
}
