// Builds the sidebar from docs/README.md, so that the manual has only one list of its pages.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

export interface SidebarGroup {
	readonly text: string;
	readonly collapsed: boolean;
	/** `text` is HTML, and `link` is a path without an extension, such as `/topics/routes`. */
	readonly items: readonly { readonly text: string; readonly link: string }[];
}

const collapsedGroups = new Set(["Reference", "Migration"]);

/** Matches a link to a page inside docs/, and captures its path without the extension and the anchor. */
const pageLink = /\]\((\w[\w./-]*)\.md(?:#[^)]*)?\)/g;

/** Returns a group for each `##` heading of the index. A page appears only where the index first links to it. */
export function readSidebar(docs: string): SidebarGroup[] {
	const [, ...sections] = readFileSync(join(docs, "README.md"), "utf8").split(/^## /m);
	const listed = new Set<string>();

	return sections.map((section) => {
		const [heading = ""] = section.split("\n");
		const linked = new Set([...section.matchAll(pageLink)].map(([, page = ""]) => page));

		const pages = [...linked].filter((page) => !listed.has(page));
		for (const page of pages) listed.add(page);

		const items = pages.map((page) => ({ text: readTitle(docs, `${page}.md`), link: `/${page}` }));
		return { text: heading, collapsed: collapsedGroups.has(heading), items };
	});
}

/** Returns the first heading of a page as HTML. */
function readTitle(docs: string, page: string): string {
	const path = join(docs, page);
	if (!existsSync(path)) throw new Error(`docs/README.md links to ${page}, which does not exist; correct the link`);

	const title = /^# (.+)/m.exec(readFileSync(path, "utf8"))?.[1];
	if (title === undefined) throw new Error(`docs/${page} has no title for the sidebar; begin it with "# Title"`);

	return title.replaceAll("`", "").replaceAll("&", "&amp;").replaceAll("<", "&lt;");
}
