// Makes VitePress read the Markdown as GitHub does, so that the pages need no syntax of the generator.

interface Token {
	type: string;
	info: string;
	children: Token[] | null;
	attrGet(name: string): string | null;
	attrSet(name: string, value: string): void;
}

/** The page that is being rendered. */
export interface Page {
	readonly path: string;
}

interface ParserState {
	src: string;
	readonly tokens: Token[];
	readonly env: Page;
}

/** The part of markdown-it that the site uses. */
export interface Markdown {
	readonly options: object;
	readonly core: {
		readonly ruler: {
			before(next: string, name: string, rule: (state: ParserState) => void): void;
			push(name: string, rule: (state: ParserState) => void): void;
		};
	};
	readonly renderer: { render(tokens: Token[], options: object, page: Page): string };
	parse(source: string, page: Page): Token[];
	disable(rule: string): void;
}

/** Returns the target of a link in the file `page`, or undefined if the site has none. */
type LinkResolver = (link: string, page: string) => string | undefined;

/** The highlighter has no grammar for these languages, and would print a warning for each block. */
const plainLanguages = new Set(["gotmpl", "ctmpl", "haproxy", "bind", "dnsmasq", "resolved", "unbound"]);

/** Returns the anchor that GitHub gives a heading. */
export function slugify(heading: string): string {
	return heading
		.toLowerCase()
		.replaceAll(/[^\p{L}\p{N}_ -]/gu, "")
		.replaceAll(" ", "-");
}

/** Adds our rules to VitePress's parser. HTML becomes text, except for `<br>` and comments that begin a line. */
export function renderLikeGitHub(markdown: Markdown, resolve: LinkResolver): void {
	markdown.disable("emoji");

	markdown.core.ruler.before("block", "comments", (state) => {
		state.src = removeComments(state.src);
	});

	markdown.core.ruler.push("links and languages", ({ tokens, env }) => {
		for (const token of tokens) {
			if (token.type === "fence" && plainLanguages.has(token.info)) token.info = "text";
			if (token.children !== null) token.children = rewriteLinks(token.children, (link) => resolve(link, env.path));
		}
	});

	const render = markdown.renderer.render.bind(markdown.renderer);
	markdown.renderer.render = (...args) => escapeBraces(restoreLineBreaks(render(...args)));
}

/** Removes HTML comments, except in code blocks. */
function removeComments(source: string): string {
	return source.replaceAll(/^( *```[\s\S]*?^ *```)$|^<!--[\s\S]*?-->/gm, "$1");
}

/** Turns the text `<br>` into a line break, except in code. */
function restoreLineBreaks(html: string): string {
	return html.replaceAll(/(<code[\s\S]*?<\/code>)|&lt;br&gt;/g, (_, code?: string) => code ?? "<br> ");
}

/** Keeps Vue from evaluating `{{ }}`. */
function escapeBraces(html: string): string {
	return html.replaceAll(/\{(?=\{)/g, "&#123;");
}

/** Sets the target of each link. A link without a target becomes plain text. */
function rewriteLinks(tokens: readonly Token[], resolve: (link: string) => string | undefined): Token[] {
	let hasTarget = true;

	return tokens.filter((token) => {
		if (token.type === "link_close") return hasTarget;
		if (token.type !== "link_open") return true;

		const target = resolve(token.attrGet("href") ?? "");
		if (target !== undefined) token.attrSet("href", target);

		hasTarget = target !== undefined;
		return hasTarget;
	});
}
