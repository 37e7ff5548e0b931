// Configures VitePress. No TypeScript file here imports it, so that lint and unit tests need only the root's packages.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { findRepository, resolveLink } from "./links.ts";
import { type Markdown, renderLikeGitHub, slugify } from "./markdown.ts";
import { searchOptions } from "./search.ts";
import { readSidebar } from "./sidebar.ts";

const site = import.meta.dirname;
const root = join(site, "..");
const docs = join(root, "docs");

const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string };
const sidebar = readSidebar(docs);

const repository = findRepository(process.env);
if (repository === undefined) {
	console.warn("Links that leave docs/ become plain text, because GITHUB_SERVER_URL or GITHUB_REPOSITORY is not set.");
}

/** The icon of the web UI. */
const icon = `data:image/svg+xml,${encodeURIComponent(
	'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16">' +
		'<circle cx="8" cy="8" r="7" fill="#4f3fd9"/><circle cx="8" cy="8" r="2.5" fill="white"/></svg>',
)}`;

/** Leaves the pages' imports of Vue to Node while it renders them, because Vite cannot find Vue from docs/. */
const externalVue = {
	name: "external-vue",
	enforce: "pre",
	resolveId: (id: string, _importer: unknown, { ssr }: { ssr?: boolean }) =>
		ssr === true && /^vue(?:\/|$)/.test(id) ? { id, external: true } : undefined,
};

export default {
	title: "disco",
	description: "Service discovery and load balancing for containers on your own machines",
	head: [["link", { rel: "icon", href: icon }]],

	srcDir: docs,
	srcExclude: ["internals/**"],
	outDir: join(site, "dist"),
	cacheDir: join(site, "node_modules/.cache"),
	rewrites: (page: string) => page.replace(/^README\./, "index."),
	// Puts the sidebar and the search options into one script instead of every page.
	metaChunk: true,

	markdown: {
		// With HTML, `<name>` would be an element. With attributes, braces at the end of a line would disappear.
		html: false,
		attrs: { disable: true },
		anchor: { slugify },
		theme: { light: "github-light-default", dark: "github-dark-default" },
		config: (markdown: Markdown) =>
			renderLikeGitHub(markdown, (link, page) => resolveLink(link, page, { root, repository })),
	},

	themeConfig: {
		logo: { src: icon, alt: "" },
		siteTitle: `disco ${version}`,
		nav: repository === undefined ? [] : [{ text: "Source", link: repository.url }],
		sidebar,
		outline: [2, 3],
		search: { provider: "local", options: searchOptions(sidebar) },
	},

	vite: {
		plugins: [externalVue],
		// The search index is large, but browsers load it only when the search opens.
		build: { chunkSizeWarningLimit: 3_000 },
	},
};
