// Removes the parts of CodeMirror that the editor never uses, but that a bundler cannot recognize as dead.
import { readFileSync } from "node:fs";

/** The styles of extensions that we do not load, and of the dark theme, because our colours are CSS variables. */
const deadSelectors = [
	/^&dark/,
	/^@keyframes/,
	/cm-(?:activeLine|button|cursor|dialog|dropCursor|highlight|layer|lineWrapping|panels|placeholder)/,
	/cm-(?:selection|textfield|trailingSpace|mergeView|\w*(?:change|changedLine|deletedLine)Gutter)/i,
];

/** Matches a rule at the top level of a theme, on one line or on several. */
const styleRule = /^ {4}"([&.@][^"]*)": \{(?:.*\},?$|$[\s\S]*?^ {4}\},?$)/gm;

/** For each package, the expressions that have only one value with our options and our browsers. */
const constants = {
	merge: {
		"config.gutter !== false": "false",
		"config.collapseUnchanged ?": "false ?",
		"config.allowInlineDiffs": "false",
		"state.facet(mergeConfig).overrideChunk": "false",
		"if (lang && ": "if (false && ",
		'typeof conf.mergeControls == "function"': "true",
		"if (gutterBuilder)": "if (false)",
	},
	view: {
		"browser.ie_version": "0",
		"browser.ie ": "false ",
		"if (useCharData)": "if (false)",
	},
};

/** Fails if a new version of a package lacks one of the expressions. */
export const withoutDeadEditorCode = {
	name: "without-dead-editor-code",
	setup(bundle) {
		for (const [name, replacements] of Object.entries(constants)) {
			bundle.onLoad({ filter: new RegExp(`@codemirror.${name}.dist.index\\.js$`) }, ({ path }) => {
				let contents = readFileSync(path, "utf8").replaceAll(styleRule, (rule, selector) =>
					deadSelectors.some((pattern) => pattern.test(selector)) ? "" : rule,
				);

				for (const [expression, value] of Object.entries(replacements)) {
					if (!contents.includes(expression))
						throw new Error(`${path} no longer contains ${expression}; adapt scripts/ui-dead-code.mjs`);
					contents = contents.replaceAll(expression, value);
				}
				return { contents };
			});
		}
	},
};
