// Builds the web UI from ui into dist/ui/. Asset names contain a content hash, and each asset gets a gzip and a
// Brotli copy.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, resolve } from "node:path";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";
import { build } from "esbuild";
import { withoutDeadEditorCode } from "./ui-dead-code.mjs";

const outputDir = "dist/ui";

/**
 * Replaces CodeMirror's parser packages with stubs that behave as they do for plain text. The editor has its own
 * highlighting and never loads a parser, and these packages make up a twelfth of the UI.
 */
const withoutParsers = {
	name: "without-parsers",
	setup(bundle) {
		const contents = `
			import { countColumn, Facet } from "@codemirror/state";
			const nothing = () => null;
			export { nothing as getIndentation, nothing as matchBrackets, nothing as highlightingFor, nothing as highlightTree };
			export const NodeProp = {};
			export const language = Facet.define({ combine: nothing });
			export const indentUnit = Facet.define({ combine: () => "  " });
			export const getIndentUnit = () => 2;
			export const indentString = (state, columns) => " ".repeat(columns);
			export const syntaxTree = () => ({ resolveInner: () => ({ childBefore: nothing, childAfter: nothing }) });
			export class IndentContext {
				constructor(state) { this.state = state; }
				lineIndent(at) { return countColumn(/^\\s*/.exec(this.state.doc.lineAt(at).text)[0], this.state.tabSize); }
			}`;
		bundle.onResolve({ filter: /^(@codemirror\/language|@lezer\/)/ }, () => ({
			path: "parsers",
			namespace: "left-out",
		}));
		bundle.onLoad({ filter: /./, namespace: "left-out" }, () => ({ contents, resolveDir: "." }));
	},
};

/** Replaces CodeMirror's table of combining characters with the browser's own. */
const withBrowserGraphemes = {
	name: "with-browser-graphemes",
	setup(bundle) {
		bundle.onResolve({ filter: /^@marijn\/find-cluster-break$/ }, () => ({
			path: resolve("ui/pages/keys/editor/graphemes.ts"),
		}));
	},
};

/** Fails with a hint if a package is missing. test/ui/size.test.ts checks the sizes. */
export async function buildUi() {
	if (!existsSync("node_modules/preact")) {
		throw new Error("the packages of the web UI are not installed; run npm install");
	}

	const { outputFiles } = await build({
		entryPoints: ["ui/main.tsx", "ui/style/index.css"],
		outdir: `${outputDir}/assets`,
		entryNames: "[name]-[hash]",
		chunkNames: "[name]-[hash]",
		write: false,
		bundle: true,
		plugins: [withoutParsers, withBrowserGraphemes, withoutDeadEditorCode],
		splitting: true,
		minify: true,
		charset: "utf8",
		platform: "browser",
		format: "esm",
		target: ["chrome123", "firefox125", "safari17.5"],
		tsconfig: "ui/tsconfig.json",
		logLevel: "warning",
	});

	mkdirSync(`${outputDir}/assets`, { recursive: true });
	const written = new Set();

	for (const { path, contents } of outputFiles) {
		const name = basename(path);
		const gzipped = gzipSync(contents, { level: constants.Z_BEST_COMPRESSION });
		const brotli = brotliCompressSync(contents);
		writeFileSync(`${outputDir}/assets/${name}`, contents);
		writeFileSync(`${outputDir}/assets/${name}.gz`, gzipped);
		writeFileSync(`${outputDir}/assets/${name}.br`, brotli);
		written.add(name).add(`${name}.gz`).add(`${name}.br`);
	}

	const find = (pattern) => `{{assets}}${[...written].find((name) => pattern.test(name))}`;
	const page = readFileSync("ui/index.html", "utf8")
		.replace("{{style}}", find(/^index-.*\.css$/))
		.replace("{{script}}", find(/^main-.*\.js$/));
	writeFileSync(`${outputDir}/index.html`, page);

	// Removing old assets is safe, because a running agent loads all files when its UI is first opened.
	for (const name of readdirSync(`${outputDir}/assets`)) if (!written.has(name)) rmSync(`${outputDir}/assets/${name}`);
}
