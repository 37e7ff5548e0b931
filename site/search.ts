// Configures VitePress's local search, in which MiniSearch ranks the sections of all pages in the browser.
import type { Markdown, Page } from "./markdown.ts";
import type { SidebarGroup } from "./sidebar.ts";
import { findTerms } from "./terms.ts";

/** Multiplies the score of a section, by its page's group in the sidebar. Other pages have the weight 1. */
const groupWeights: Readonly<Record<string, number>> = {
	Topics: 3,
	Guides: 2,
	Recipes: 1.7,
	Migration: 0.8,
};

interface Section {
	/** The path of the section's URL, such as `/base/topics/routes.html#redirects`. */
	readonly id: string;
	/** The headings above the section's own. */
	readonly titles: readonly string[];
	readonly [field: string]: unknown;
}

/** Returns a field for the index. Results name their group, because a topic and its reference may share a title. */
function readField(section: Section, field: string, sidebar: readonly SidebarGroup[]): unknown {
	const group = sidebar.find(({ items }) => items.some(({ link }) => section.id.includes(`${link}.html`)));

	if (field === "weight") return groupWeights[group?.text ?? ""] ?? 1;
	if (field === "titles" && group !== undefined) return [group.text, ...section.titles];
	return section[field];
}

/** Returns the HTML to index. It skips the highlighter, which is slow, and the labels of code blocks. */
function renderForIndex(source: string, page: Page, markdown: Markdown): string {
	const html = markdown.renderer.render(markdown.parse(source, page), { ...markdown.options, highlight: null }, page);
	return html.replaceAll(/<span class="lang">\w*<\/span>/g, "");
}

export function searchOptions(sidebar: readonly SidebarGroup[]) {
	return {
		detailedView: true,
		_render: renderForIndex,
		miniSearch: {
			options: {
				tokenize: findTerms,
				storeFields: ["title", "titles", "weight"],
				extractField: (section: Section, field: string) => readField(section, field, sidebar),
			},

			// VitePress sends the source of these functions to the browser, so they must use only their arguments.
			searchOptions: {
				boost: { title: 3, titles: 1, text: 1.5 },
				// The group counts less for an identifier, because the reference is where most of them are defined.
				boostDocument: (_id: string, term: string, { weight }: { weight: number }) =>
					term.includes("_") ? weight ** 0.25 : weight,
				// Only the last word can be half-typed.
				prefix: (term: string, at: number, terms: string[]) => at === terms.length - 1 && term.length > 1,
				// Long words may have one typo. Numbers may not, because 502 must not find 503.
				fuzzy: (term: string) => (/^[a-z_]{6,}$/.test(term) ? 1 : false),
				weights: { prefix: 0.1, fuzzy: 0.1 },
			},
		},
	};
}
