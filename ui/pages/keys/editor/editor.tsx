import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { checkSyntax, type KeyValue, saveKey } from "../../../api/keys.ts";
import { describeError } from "../../../api/request.ts";
import { confirmAction } from "../../../components/action.tsx";
import { Diff } from "../../../components/diff.tsx";
import { createDrafts } from "../../../components/drafts.ts";
import { notify } from "../../../components/notices.tsx";
import { linkToKey } from "../link.ts";
import { decodeUtf8, displayText } from "../text.ts";
import { Author } from "./author.tsx";
import { reportWrite } from "./editor-actions.tsx";
import { formatJson } from "./format-json.ts";
import { merge } from "./merge.ts";
import type { openTextEditor, TextEditor } from "./text-editor.ts";
import { detectLanguage, type Language, languages } from "./tokens.ts";

export interface EditKeyProps {
	readonly name: string;
	/** The value that is currently stored, or null if the key does not exist. */
	readonly current: KeyValue | null;
	/** Closes the editor and shows the value again. */
	readonly close: () => void;
	readonly openEditor: typeof openTextEditor;
}

/** An unsaved text, and the value that it is based on. */
interface Draft {
	readonly base: KeyValue | null;
	readonly text: string;
	/** The flags to save. They are stored separately from `base`, so that they survive if someone deletes the key. */
	readonly flags: string;
	/** Set if the key is a secret, or if the user has chosen whether it is one. */
	readonly isSecret?: boolean;
	/** The note of a save that has met a conflict. */
	readonly note?: string;
}

/**
 * The unsaved drafts, which survive navigation to other pages. They are indexed by URL rather than by key name, because
 * other datacenters may have a key with the same name.
 */
const drafts = createDrafts<Draft>();

/** Edits a value. If someone else saves in the meantime, shows their change and offers to merge it. */
export function EditKey({ name, current, close, openEditor }: EditKeyProps) {
	const url = linkToKey(name);
	const draft = useSignal<Draft>(
		drafts.get(url) ?? {
			base: current,
			text: decodeValue(current),
			flags: current?.flags ?? "0",
			...(current?.isSecret && { isSecret: true }),
		},
	);
	const language = useSignal<Language>(detectLanguage(name, draft.peek().text));
	const container = useRef<HTMLDivElement>(null);
	const editor = useRef<TextEditor>(undefined);
	/** Advice after a merge, or an error message. */
	const hint = useSignal("");
	const searchField = useRef<HTMLInputElement>(null);

	const { base, text } = draft.value;
	// The stored value may be the user's own, from a save whose response was lost.
	const isStored = current !== null && current.flags === draft.value.flags && decodeUtf8(current.bytes) === text;
	const hasConflict = !isStored && !isSameValue(base, current);

	const updateDraft = (next: Partial<Draft>) => {
		draft.value = { ...draft.peek(), ...next };
		if (draft.value.text === decodeValue(draft.value.base)) drafts.delete(url);
		else drafts.set(url, draft.value);
	};

	const finish = () => {
		drafts.delete(url);
		close();
	};

	// The user can have closed the dialog during a slow write, and typed more. That text then builds on the saved one.
	const saved = (savedText: string) => {
		const { base, text } = draft.peek();
		if (text === savedText) finish();
		else if (base !== null) updateDraft({ base: { ...base, bytes: new TextEncoder().encode(savedText) } });
	};

	const keepNote = (note: string) => updateDraft({ note });

	const save = () => {
		confirmSave({ name, latest: () => draft.peek(), language: language.peek(), saved, keepNote }).catch(
			(error: unknown) => {
				notify(`Nothing was saved: ${describeError(error)}`);
			},
		);
	};

	useEffect(() => {
		// Locking a key changes its index but not its value. Adopt the new index, or the check-and-set write would fail.
		if (!hasConflict && base?.index !== current?.index) updateDraft({ base: current });
		if (hasConflict) hint.value = "";
	}, [current, hasConflict]);

	useEffect(() => {
		// The editor cannot show a value that has become binary. Only a draft is a reason to stay.
		if (current !== null && decodeUtf8(current.bytes) === undefined && !drafts.has(url)) close();
	}, [current]);

	useEffect(() => {
		if (container.current === null) return;

		const opened = openEditor(container.current, {
			text,
			label: `Value of ${name}`,
			language: language.peek(),
			save,
			search: () => searchField.current?.focus(),
			changed: (next) => updateDraft({ text: next }),
		});

		editor.current = opened;
		opened.focus();
		return () => opened.close();
	}, []);

	// Resolves a conflict by making the stored value the draft's new base, and putting `next` in the editor.
	const rebase = (next: string, advice: string, original?: string) => {
		updateDraft({ base: current, flags: current?.flags ?? draft.peek().flags });
		hint.value = advice;
		editor.current?.replace(next, original);
		editor.current?.focus();
	};

	const format = () => {
		try {
			JSON.parse(text);
			hint.value = "";
			editor.current?.replace(formatJson(text, editor.current.lineBreak));
		} catch (error) {
			hint.value = `Cannot format invalid JSON: ${describeError(error)}`;
		}
	};

	const find = (event: Event) => {
		event.preventDefault();
		const words = searchField.current?.value ?? "";
		const isFound = words === "" || editor.current?.findNext(words);
		hint.value = isFound ? "" : `The value does not contain “${words}”.`;
	};

	const leaveSearch = ({ key }: KeyboardEvent) => {
		if (key === "Escape") editor.current?.focus();
	};

	return (
		<>
			{hasConflict && <ConflictNotice base={base} current={current} mine={text} rebase={rebase} />}
			{hint.value !== "" && (
				<p class="notice" role="status">
					{hint.value}
				</p>
			)}
			<div ref={container} />
			<div class="actions">
				<button type="button" class="primary" aria-keyshortcuts="Control+S" disabled={hasConflict} onClick={save}>
					Save…
				</button>
				<button type="button" onClick={finish}>
					Discard
				</button>
				<label class="select">
					Language
					<select
						value={language.value}
						onChange={({ currentTarget }) => {
							language.value = languages[currentTarget.selectedIndex] ?? "text";
							editor.current?.setLanguage(language.value);
						}}
					>
						{languages.map((each) => (
							<option key={each}>{each}</option>
						))}
					</select>
				</label>
				<label class="choice">
					<input
						type="checkbox"
						checked={draft.value.isSecret ?? current?.isSecret ?? false}
						onChange={({ currentTarget }) => updateDraft({ isSecret: currentTarget.checked })}
					/>
					Secret
				</label>
				{language.value === "json" && (
					<button type="button" onClick={format}>
						Format
					</button>
				)}
				<form onSubmit={find}>
					<input
						ref={searchField}
						type="search"
						aria-label="Find in the value"
						placeholder="Find  (Ctrl F)"
						onKeyDown={leaveSearch}
					/>
				</form>
				<small class="quiet">Escape, then Tab leaves the editor</small>
			</div>
		</>
	);
}

function decodeValue(value: KeyValue | null): string {
	return new TextDecoder("utf-8", { ignoreBOM: true }).decode(value?.bytes);
}

/**
 * Returns whether two versions of a key have the same value and flags. Different indexes are not enough to tell,
 * because locking a key changes its index but not its value.
 */
function isSameValue(a: KeyValue | null, b: KeyValue | null): boolean {
	return (
		a?.index === b?.index || (a !== null && b !== null && a.flags === b.flags && decodeValue(a) === decodeValue(b))
	);
}

interface ConflictNoticeProps {
	readonly base: KeyValue | null;
	readonly current: KeyValue | null;
	readonly mine: string;
	/**
	 * Makes the stored value the draft's new base, puts `text` in the editor, and shows `advice` above it. With
	 * `original`, the editor highlights the differences from that text.
	 */
	readonly rebase: (text: string, advice: string, original?: string) => void;
}

/** Shown when someone else saved the key while it was being edited. */
function ConflictNotice({ base, current, mine, rebase }: ConflictNoticeProps) {
	const theirs = current === null ? "" : displayText(current.bytes);
	const isText = current !== null && decodeUtf8(current.bytes) !== undefined;

	const mergeBoth = () => {
		const merged = merge(decodeValue(base), mine, theirs);
		const advice =
			merged === undefined
				? "Both of you changed the same text. Pick a version for each difference, then save."
				: "Both changes were merged. Review the differences from the saved value, then save.";
		rebase(merged ?? mine, advice, theirs);
	};

	return (
		<div class="notice" role="alert">
			<p>
				{current === null
					? "Someone deleted this key while you were editing."
					: `Someone saved ${current.isSecret ? "a secret" : "this change"} while you were editing:`}
			</p>
			{current !== null && !current.isSecret && <Diff before={decodeValue(base)} after={theirs} />}
			<p class="actions">
				{isText && (
					<>
						<button type="button" class="primary" onClick={mergeBoth}>
							Merge both
						</button>
						<button type="button" onClick={() => rebase(theirs, "")}>
							Use theirs
						</button>
					</>
				)}
				<button type="button" onClick={() => rebase(mine, "")}>
					Keep mine
				</button>
			</p>
		</div>
	);
}

interface SaveOptions {
	readonly name: string;
	/** Returns the draft, including everything that has been typed so far. */
	readonly latest: () => Draft;
	readonly language: Language;
	/** Called after the text has been written. */
	readonly saved: (text: string) => void;
	readonly keepNote: (note: string) => void;
}

/** Shows the changed lines and any syntax errors, and writes the text once the user confirms. */
async function confirmSave({ name, latest, language, saved, keepNote }: SaveOptions): Promise<void> {
	let text: string;
	let checkResult: Awaited<ReturnType<typeof findSyntaxErrors>>;
	// Check again if the user kept typing during the check.
	do {
		text = latest().text;
		checkResult = await findSyntaxErrors(text, language);
	} while (text !== latest().text);

	const { errors, failure } = checkResult;
	const save = async (note: string) => {
		const { base, flags, isSecret } = latest();
		const mark = isSecret === undefined ? {} : { isSecret };
		const value = { key: name, bytes: new TextEncoder().encode(text), flags, index: base?.index ?? 0, ...mark };
		if (await saveKey(value, note)) {
			saved(text);
			await reportWrite(`${name} was saved.`, value);
		} else {
			keepNote(note);
			notify("Nothing was saved, because someone else changed the key first. Their change appears above the editor.");
		}
	};

	confirmAction({
		title: `Save ${name}`,
		effect: (
			<>
				{errors.length > 0 && (
					<div class="notice critical" role="alert">
						<ul>
							{errors.map(({ Line: line, Column: column, Message: message }) => (
								<li key={`${line}:${column}`}>
									Line {line}, column {column}: {message}
								</li>
							))}
						</ul>
					</div>
				)}
				{failure !== "" && <p class="notice">The text was not checked: {failure}</p>}
				<MarkNotice draft={latest()} />
				{!latest().isSecret && !latest().base?.isSecret && <Diff before={decodeValue(latest().base)} after={text} />}
				<Author />
			</>
		),
		verb: errors.length > 0 ? "Save anyway" : "Save",
		field: { label: "Note", initial: latest().note ?? "" },
		run: save,
	});
}

/** Says what saving does to a key that is a secret, or was one. */
function MarkNotice({ draft: { base, isSecret } }: { readonly draft: Draft }) {
	if (isSecret === false && base?.isSecret)
		return <p class="notice">The key will no longer be a secret, and its value will be stored in plain text.</p>;
	if (!isSecret && !base?.isSecret) return null;

	const wasPlain = base !== null && !base.isSecret;
	return (
		<p>
			The value will be stored encrypted.
			{wasPlain && " Its plain values are removed from the history, but older backups still have them."}
		</p>
	);
}

/** Asks the agent to check the syntax of a text. If the check itself fails, `failure` is the reason. */
async function findSyntaxErrors(text: string, language: Language) {
	if (language === "text" || language === "properties") return { errors: [], failure: "" };
	try {
		return { errors: await checkSyntax(text, language), failure: "" };
	} catch (error) {
		return { errors: [], failure: describeError(error) };
	}
}
