import { history, historyKeymap, standardKeymap } from "@codemirror/commands";
import { unifiedMergeView } from "@codemirror/merge";
import { Compartment, EditorState, type Extension, RangeSetBuilder, type Text } from "@codemirror/state";
import {
	Decoration,
	type DecorationSet,
	EditorView,
	highlightSpecialChars,
	type KeyBinding,
	keymap,
	lineNumbers,
	ViewPlugin,
	type ViewUpdate,
} from "@codemirror/view";
import { type Language, tokenize } from "./tokens.ts";

interface TextEditorOptions {
	readonly text: string;
	/** The name of the field for screen readers. */
	readonly label: string;
	readonly language: Language;
	/** Called with the new text after each edit. */
	readonly changed: (text: string) => void;
	readonly save: () => void;
	/** Called when the user wants to search. */
	readonly search: () => void;
}

/** A CodeMirror editor that preserves the text's style of line breaks (LF or CRLF). */
export interface TextEditor {
	/**
	 * Replaces the text as an undoable edit. With `original`, highlights the differences from it and offers to revert
	 * each one.
	 */
	replace(text: string, original?: string): void;
	setLanguage(language: Language): void;
	/** Selects the next occurrence of the words, ignoring case. Returns false if the text does not contain them. */
	findNext(words: string): boolean;
	/** The line break that the text uses, or the default for a new text. */
	readonly lineBreak: string;
	focus(): void;
	close(): void;
}

/** Longer texts get no syntax highlighting. */
const highlightLengthMax = 100_000;

/**
 * Opens an editor inside `parent`. The editor lives in a shadow root, where CodeMirror can add its styles without a
 * `<style>` element. The page's Content Security Policy forbids such elements.
 */
export function openTextEditor(parent: HTMLElement, options: TextEditorOptions): TextEditor {
	const { text, label, language, changed, save, search } = options;
	const root = parent.shadowRoot ?? parent.attachShadow({ mode: "open" });
	const highlighting = new Compartment();
	const comparison = new Compartment();
	const lineBreak = detectLineBreak(text);

	const view = new EditorView({
		root,
		parent: root,
		state: EditorState.create({
			doc: text,
			extensions: [
				EditorState.lineSeparator.of(lineBreak),
				EditorView.clipboardInputFilter.of((pasted) => pasted.replaceAll(/\r\n?|\n/g, lineBreak)),
				// Browsers can focus the editor without `tabindex`, but accessibility checkers rely on the attribute.
				EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
				EditorView.updateListener.of(({ docChanged: isChanged, state }) => {
					if (isChanged) changed(state.sliceDoc());
				}),
				lineNumbers(),
				highlightSpecialChars(),
				history(),
				keymap.of([keyBinding("Mod-s", save), keyBinding("Mod-f", search), ...historyKeymap, ...standardKeymap]),
				theme,
				EditorView.decorations.of(markSelection),
				highlighting.of(highlightExtension(language)),
				comparison.of([]),
			],
		}),
	});

	return {
		lineBreak,
		replace(next, original) {
			view.dispatch({
				changes: { from: 0, to: view.state.doc.length, insert: view.state.toText(next) },
				effects: comparison.reconfigure(
					original === undefined
						? []
						: unifiedMergeView({ original: view.state.toText(original), gutter: false, mergeControls }),
				),
			});
		},
		findNext(words) {
			// Editor positions count each line break as one character, so search a text with single-character line breaks.
			const text = view.state.doc.toString();
			const lower = text.toLowerCase();

			// The search ignores case by comparing lowercase texts. A few letters get longer in lowercase, which would shift
			// all later positions, so a text with such letters is searched case-sensitively instead.
			const [haystack, needle] = lower.length === text.length ? [lower, words.toLowerCase()] : [text, words];

			const found = haystack.indexOf(needle, view.state.selection.main.to);
			// After the last occurrence, wrap around to the top.
			const from = found < 0 ? haystack.indexOf(needle) : found;
			if (needle === "" || from < 0) return false;

			view.dispatch({ selection: { anchor: from, head: from + needle.length }, scrollIntoView: true });
			return true;
		},
		setLanguage: (next) => view.dispatch({ effects: highlighting.reconfigure(highlightExtension(next)) }),
		focus: () => view.focus(),
		close: () => view.destroy(),
	};
}

/**
 * Highlights the selection while the focus is elsewhere, such as in the search field. This is needed because browsers
 * draw the selection only while the editor has the focus.
 */
function markSelection(view: EditorView): DecorationSet {
	const { from, to } = view.state.selection.main;
	if (view.hasFocus || from === to) return Decoration.none;
	return Decoration.set(Decoration.mark({ class: "found" }).range(from, to));
}

function keyBinding(key: string, action: () => void): KeyBinding {
	return {
		key,
		preventDefault: true,
		run: () => {
			action();
			return true;
		},
	};
}

/** Returns a button for one difference, which either keeps the editor's text or restores the original. */
function mergeControls(kind: "accept" | "reject", run: (event: MouseEvent) => void): HTMLElement {
	const button = document.createElement("button");
	button.textContent = kind === "accept" ? "Keep mine" : "Use theirs";
	button.onclick = run;
	return button;
}

/**
 * Returns CRLF if all line breaks in a text are CRLF, and otherwise LF. In a text with mixed line breaks, carriage
 * returns therefore remain as characters within the lines and are saved unchanged.
 */
function detectLineBreak(text: string): string {
	return /\r\n/.test(text) && !/(?<!\r)\n|\r(?!\n)/.test(text) ? "\r\n" : "\n";
}

/** Returns an extension that highlights the visible lines. */
function highlightExtension(language: Language): Extension {
	if (language === "text") return [];

	const decorate = (view: EditorView) => buildDecorations(view, language);
	return ViewPlugin.define(
		(view) => ({
			decorations: decorate(view),
			update(update: ViewUpdate) {
				if (update.docChanged || update.viewportChanged) this.decorations = decorate(update.view);
			},
		}),
		{ decorations: ({ decorations }) => decorations },
	);
}

function buildDecorations({ state, visibleRanges }: EditorView, language: Language): DecorationSet {
	const builder = new RangeSetBuilder<Decoration>();
	if (state.doc.length > highlightLengthMax) return Decoration.none;

	for (const { from, to } of visibleRanges) {
		for (const { start, text } of linesBetween(state.doc, from, to)) {
			for (const token of tokenize(text, language)) {
				builder.add(start + token.from, start + token.to, Decoration.mark({ class: token.kind }));
			}
		}
	}
	return builder.finish();
}

function* linesBetween(
	text: Text,
	from: number,
	to: number,
): Generator<{ readonly start: number; readonly text: string }> {
	for (let line = text.lineAt(from); ; line = text.line(line.number + 1)) {
		yield { start: line.from, text: line.text };
		if (line.to >= to) return;
	}
}

/**
 * The editor's styles. The page's CSS variables apply inside the shadow root but its classes do not, so the token
 * colours are repeated here.
 */
const theme = EditorView.theme({
	"&": {
		color: "var(--text)",
		backgroundColor: "var(--card)",
		border: "1px solid var(--border)",
		borderRadius: "10px",
		overflow: "hidden",
	},
	"&.cm-focused": { outline: "2px solid var(--accent)", outlineOffset: "-1px" },
	".cm-scroller": { font: "12px / 20px var(--mono)", maxHeight: "70vh" },
	".cm-content": { caretColor: "var(--text)", minHeight: "160px", padding: "8px 4px" },
	".cm-gutters": { color: "var(--quiet)", backgroundColor: "var(--sunken)", border: "0", paddingLeft: "8px" },
	".cm-changedLine, .cm-insertedLine": { backgroundColor: "var(--added)" },
	".cm-deletedChunk": { backgroundColor: "var(--removed)" },
	".cm-deletedChunk button": {
		font: "13px / 18px system-ui, sans-serif",
		color: "var(--text)",
		backgroundColor: "var(--card)",
		border: "1px solid var(--border)",
		minHeight: "24px",
	},
	".found": { backgroundColor: "var(--accent-back)", outline: "2px solid var(--accent)" },
	".key": { color: "var(--accent)" },
	".string": { color: "var(--passing)" },
	".number, .word": { color: "var(--warning)" },
	".comment": { color: "var(--quiet)" },
});
