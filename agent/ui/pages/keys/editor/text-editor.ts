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
import { type Language, tokensOf } from "./tokens.ts";

interface TextEditorOptions {
	readonly text: string;
	/** The name of the field for screen readers. */
	readonly label: string;
	readonly language: Language;
	/** Called with each new text. */
	readonly changed: (text: string) => void;
	readonly save: () => void;
	/** Called when the user wants to search. */
	readonly search: () => void;
}

/** A field for a text whose line breaks stay as they are. */
export interface TextEditor {
	/** Replaces the text, which can be undone. With `original`, shows what differs from it, and offers to take each part back. */
	replace(text: string, original?: string): void;
	setLanguage(language: Language): void;
	/** Selects the next place with the words, in upper or lower case. Returns false if the text does not contain them. */
	findNext(words: string): boolean;
	/** The line break that the text has, or a new one gets. */
	readonly lineBreak: string;
	focus(): void;
	close(): void;
}

/** Longer texts have no colours. */
const colouredLengthMax = 100_000;

/** Opens an editor inside `parent`. A shadow root is needed because the policy for contents forbids its style elements elsewhere. */
export function openTextEditor(parent: HTMLElement, options: TextEditorOptions): TextEditor {
	const { text, label, language, changed, save, search } = options;
	const root = parent.shadowRoot ?? parent.attachShadow({ mode: "open" });
	const colours = new Compartment();
	const comparison = new Compartment();
	const lineBreak = lineBreakOf(text);
	const view = new EditorView({
		root,
		parent: root,
		state: EditorState.create({
			doc: text,
			extensions: [
				EditorState.lineSeparator.of(lineBreak),
				EditorView.clipboardInputFilter.of((pasted) => pasted.replaceAll(/\r\n?|\n/g, lineBreak)),
				// Browsers can focus it anyway, but tools that check accessibility know that only from the attribute.
				EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
				EditorView.updateListener.of(({ docChanged: isChanged, state }) => {
					if (isChanged) changed(state.sliceDoc());
				}),
				lineNumbers(),
				highlightSpecialChars(),
				history(),
				keymap.of([command("Mod-s", save), command("Mod-f", search), ...historyKeymap, ...standardKeymap]),
				theme,
				EditorView.decorations.of(markSelection),
				colours.of(coloursOf(language)),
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
			// Positions count every line break as one character, so this text must have line breaks of one character, too.
			const text = view.state.doc.toString();
			const lower = text.toLowerCase();
			// A few letters become longer in lower case, which would move all places after them.
			const [all, wanted] = lower.length === text.length ? [lower, words.toLowerCase()] : [text, words];
			const found = all.indexOf(wanted, view.state.selection.main.to);
			// After the last place, the search continues at the top.
			const from = found < 0 ? all.indexOf(wanted) : found;
			if (wanted === "" || from < 0) return false;
			view.dispatch({ selection: { anchor: from, head: from + wanted.length }, scrollIntoView: true });
			return true;
		},
		setLanguage: (next) => view.dispatch({ effects: colours.reconfigure(coloursOf(next)) }),
		focus: () => view.focus(),
		close: () => view.destroy(),
	};
}

/** Marks the selection while the focus is elsewhere, as in the search field. Browsers show it only while the editor has the focus. */
function markSelection(view: EditorView): DecorationSet {
	const { from, to } = view.state.selection.main;
	if (view.hasFocus || from === to) return Decoration.none;
	return Decoration.set(Decoration.mark({ class: "found" }).range(from, to));
}

function command(key: string, act: () => void): KeyBinding {
	return {
		key,
		preventDefault: true,
		run: () => {
			act();
			return true;
		},
	};
}

/** Returns a button next to a difference, which keeps the text of the editor or takes the original. */
function mergeControls(kind: "accept" | "reject", run: (event: MouseEvent) => void): HTMLElement {
	const button = document.createElement("button");
	button.textContent = kind === "accept" ? "Keep mine" : "Use theirs";
	button.onclick = run;
	return button;
}

/** Returns the line break of a text. If it has several kinds, the others stay as characters inside the lines. */
function lineBreakOf(text: string): string {
	return /\r\n/.test(text) && !/(?<!\r)\n|\r(?!\n)/.test(text) ? "\r\n" : "\n";
}

/** Colours the visible lines. */
function coloursOf(language: Language): Extension {
	if (language === "text") return [];
	const decorate = (view: EditorView) => decorationsOf(view, language);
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

function decorationsOf({ state, visibleRanges }: EditorView, language: Language): DecorationSet {
	const builder = new RangeSetBuilder<Decoration>();
	if (state.doc.length > colouredLengthMax) return Decoration.none;
	for (const { from, to } of visibleRanges) {
		for (const { start, text } of linesBetween(state.doc, from, to)) {
			for (const token of tokensOf(text, language)) {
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

/** The page's variables apply inside the shadow root, but its classes do not. */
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
