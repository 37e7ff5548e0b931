import { baseName, isFolder, parentFolder } from "../../../api/key-names.ts";
import {
	type BulkOptions,
	copyKeys,
	deleteKeys,
	exportKeys,
	importKeys,
	type KeyValue,
	type NewValue,
	type Revision,
	readHistory,
	readKey,
	rollBackKey,
	sameBytes,
	saveKey,
	undoChange,
	writeKey,
} from "../../../api/keys.ts";
import { describeError, StatusError } from "../../../api/request.ts";
import { confirmAction } from "../../../components/action.tsx";
import { notify } from "../../../components/notices.tsx";
import { UsedBy } from "../../../components/used-by.tsx";
import { navigate } from "../../../router.ts";
import { linkToKey } from "../link.ts";
import { refreshTree } from "../tree.tsx";
import { showDifference } from "../value-diff.tsx";
import { Author } from "./author.tsx";
import { listedNamesMax, previewChange } from "./previewed-change.tsx";

const timeoutMs = 10_000;
/** Maximum size of a file to upload. It only protects the browser, because the agent's default limit is lower. */
const uploadBytesMax = 16 * 1024 ** 2;
/** The agent's limit for the body of a request. */
const importBytesMax = 4 * 1024 ** 2;

const noteField = { label: "Note" };

/**
 * Shows a notice after a write to one key. The notice offers to undo the write, unless it changed nothing or someone
 * else has written the key since. If anything else prevents that, the notice says why.
 */
export async function reportWrite(text: string, written: NewValue): Promise<void> {
	refreshTree();

	try {
		const index = await findUndoableIndex(written);
		notify(text, index === undefined ? undefined : () => undo(index));
	} catch (error) {
		// The agent words its refusal for a real undo, and ends it with "nothing was written".
		const isRefused = error instanceof StatusError && error.status === 409;
		const reason = isRefused ? "The previous value is not stored, or the key has changed again." : describeError(error);
		notify(`${text} Undo is not available: ${reason}`);
	}
}

/** Reads a key back to learn the index of the write, and asks the servers whether they could undo it. */
async function findUndoableIndex({ key, bytes, index }: NewValue): Promise<number | undefined> {
	const { value } = await readKey(key, AbortSignal.timeout(timeoutMs));
	if (value === null || value.index === index || !sameBytes(value.bytes, bytes)) return undefined;

	await undoChange(value.index, { dry: true });
	return value.index;
}

async function undo(index: number): Promise<void> {
	await undoChange(index);
	refreshTree();
}

/** Writes a value. Throws if the key has changed to another value since the page read it. */
async function writeIfUnchanged(value: NewValue, note: string): Promise<void> {
	if (!(await saveKey(value, note))) throw conflictError();
}

/** Writes the value of a revision. Throws if the key has changed since `index`. */
async function restoreIfUnchanged(revision: Revision, index: number, note: string): Promise<void> {
	const { Key: key, bytes, flags } = revision;
	if (revision.Secret) await rollBackKey(revision, index, note);
	else await writeIfUnchanged({ key, bytes, flags, index }, note);
}

function conflictError(): Error {
	return new Error("Nothing was written, because someone else changed the key. Close this dialog to see their value.");
}

/** Asks for a name and opens its page. A folder is created immediately, but a key only when its value is saved. */
export function promptForNewKey(folder: string): void {
	confirmAction({
		title: "New key",
		effect: <p>A name that ends with a slash creates an empty folder.</p>,
		field: { label: "Name", initial: folder },
		verb: "Continue",
		run: async (name) => {
			if (name === "" || name === folder) throw new Error(`Type a name${folder && ` after ${folder}`}.`);
			if (isFolder(name)) {
				const value = { key: name, bytes: new Uint8Array(), flags: "0", index: 0 };
				if (!(await writeKey(value, ""))) throw new Error("This folder already exists.");
				refreshTree();
			}
			navigate(linkToKey(name));
		},
	});
}

/** Asks for the new name of a key or folder, shows a preview, and then copies or moves it. */
export function promptForCopy(from: string, isMove: boolean): void {
	const verb = isMove ? "Move" : "Copy";
	confirmAction({
		title: `${verb} ${from}`,
		effect: (
			<p>
				{!isFolder(from) && "To put the key in another folder, end the name with a slash. "}
				You can review the changes before anything is written.
			</p>
		),
		field: { label: "New name", initial: from },
		verb: "Continue",
		run: async (typed) => {
			const to = resolveNewName(from, typed);
			if (to === from || typed === "") throw new Error("Type another name.");

			await previewChange({
				title: `${verb} ${from} to ${to}`,
				verb,
				effect: "",
				send: (options) => copyKeys(from, to, { move: isMove, ...options }),
				onDone: () => navigate(linkToKey(to)),
				onUndone: () => {
					if (location.href === linkToKey(to)) navigate(linkToKey(from));
				},
			});
		},
	});
}

/**
 * Returns the full new name of a key or folder, given the name that the user typed. A folder gets its trailing slash if
 * that is missing. If the user typed a folder for a key, the key keeps its last segment.
 */
function resolveNewName(from: string, typed: string): string {
	// The root folder has no name.
	if (typed === "/") return isFolder(from) ? "" : baseName(from);
	if (isFolder(from) === isFolder(typed)) return typed;
	return isFolder(from) ? `${typed}/` : typed + baseName(from);
}

/** Asks for confirmation, then deletes keys, and folders with everything below them. */
export function confirmDelete(names: readonly string[]): Promise<void> {
	const [first = ""] = names;
	return previewChange({
		title: names.length === 1 ? `Delete ${first}` : `Delete ${names.length} entries`,
		verb: "Delete",
		typed: first,
		effect: names.slice(0, listedNamesMax).map((name) => (
			<section key={name}>
				<h3>Used by {names.length > 1 && name}</h3>
				<UsedBy of={isFolder(name) ? { prefix: name } : { key: name }} />
			</section>
		)),
		send: (options) => deleteKeys(names, options),
	});
}

/** Shows the difference from an earlier revision, and writes that revision's value once the user confirms. */
export function confirmRestore(revision: Revision, current: KeyValue | null, onRestored: () => void): void {
	const { Key: key, bytes, flags } = revision;
	const value = { key, bytes, flags, index: current?.index ?? 0 };

	confirmAction({
		title: `Restore an earlier value of ${key}`,
		effect: (
			<>
				{showDifference(current, revision)}
				<Author />
			</>
		),
		verb: "Restore",
		field: noteField,
		run: async (note) => {
			await restoreIfUnchanged(revision, value.index, note);
			onRestored();
			await reportWrite(`${key} was restored.`, value);
		},
	});
}

/** Reverts the last change to a key as a whole, so that undoing a move brings back its source. */
export async function confirmUndo(current: KeyValue): Promise<void> {
	const { key, createdAt } = current;
	const [last, previous] = await readHistory(key, AbortSignal.timeout(timeoutMs));
	// The history may have been trimmed. A single revision is enough only if it is the one that created the key.
	if (last === undefined || (previous === undefined && createdAt !== last.Index))
		throw new Error("The previous value is not stored.");

	await previewChange({
		title: `Undo the last change to ${key}`,
		verb: "Undo",
		typed: key,
		effect: previous !== undefined && !previous.Deleted && showDifference(current, previous),
		send: (options) => undoChange(last.Index, options),
	});
}

/** Lets the user choose a file, and replaces a key's value with its content after a confirmation. */
export async function promptForFile(key: string, current: KeyValue | null): Promise<void> {
	const file = await pickFile();
	if (file.size > uploadBytesMax) throw new Error(`${file.name} is larger than ${uploadBytesMax / 1024 ** 2} MiB.`);

	const value = {
		key,
		bytes: new Uint8Array(await file.arrayBuffer()),
		flags: current?.flags ?? "0",
		index: current?.index ?? 0,
	};

	confirmAction({
		title: `Upload ${file.name}`,
		effect: (
			<>
				<p>
					Writes {file.size.toLocaleString()} bytes to {key}.
				</p>
				{showDifference(current, value)}
				<Author />
			</>
		),
		verb: "Save",
		field: noteField,
		run: async (note) => {
			await writeIfUnchanged(value, note);
			await reportWrite(`${key} was saved.`, value);
		},
	});
}

/** Imports the keys of a file that `downloadKeys` or `disco kv export` wrote. */
export async function promptForImport(folder: string): Promise<void> {
	const file = await pickFile();
	const tooLarge = (reason: string, prefix: string) =>
		new Error(
			`${reason}. “disco kv import ${prefix && `-prefix ${prefix} `}@${file.name}” loads large files in steps.`,
		);
	if (file.size > importBytesMax) throw tooLarge(`${file.name} is too large for one change`, "");

	const exported = await file.text();

	confirmAction({
		title: `Import ${file.name}`,
		effect: <p>You can review the changes before anything is written.</p>,
		field: { label: "Key prefix", initial: allKeysStartWith(exported, folder) ? "" : folder },
		verb: "Continue",
		run: async (typed) => {
			// As in `disco kv import`, the prefix is a folder even without its slash.
			const prefix = isFolder(typed) ? typed : `${typed}/`;
			const send = (options: BulkOptions) =>
				importKeys(prefix, exported, options).catch((error: unknown) => {
					throw error instanceof StatusError && error.status === 413 ? tooLarge(error.message, prefix) : error;
				});
			await previewChange({ title: `Import keys from ${file.name}`, verb: "Import", effect: "", send });
		},
	});
}

/** Returns whether all keys in an exported file already start with the folder, in which case they need no prefix. */
function allKeysStartWith(exported: string, folder: string): boolean {
	const names = [...exported.matchAll(/"[Kk]ey":\s*("(?:[^"\\]|\\.)*")/g)].map(
		([, name = '""']) => JSON.parse(name) as string,
	);
	return names.every((name) => name.startsWith(folder));
}

/** Resolves when the user has chosen a file. */
function pickFile(): Promise<File> {
	return new Promise((resolve) => {
		const input = document.createElement("input");
		input.type = "file";
		input.onchange = () => {
			const file = input.files?.[0];
			if (file !== undefined) resolve(file);
		};

		input.click();
	});
}

export function downloadValue({ key, bytes }: KeyValue): void {
	download(baseName(key), bytes);
}

/** Downloads keys, and folders with everything below them, as a file for `promptForImport` and `disco kv import`. */
export async function downloadKeys(names: readonly string[]): Promise<void> {
	const [first = ""] = names;
	const name = names.length === 1 ? first : parentFolder(first);
	const { text, isComplete, secretCount } = await exportKeys(names).catch((error: unknown) => {
		throw error instanceof StatusError && error.status === 404 ? new Error("There are no keys to export.") : error;
	});
	download(`${name.replace(/\/$/, "").replaceAll("/", "-") || "keys"}.json`, text);
	if (!isComplete) notify("The file is incomplete, because this token cannot read some of the keys.");
	if (secretCount > 0) notify("The file leaves out the secrets. “disco kv export -secrets=include” exports them.");
}

function download(name: string, content: BlobPart): void {
	const link = document.createElement("a");
	link.href = URL.createObjectURL(new Blob([content]));
	link.download = name;
	link.click();
	setTimeout(() => URL.revokeObjectURL(link.href), timeoutMs);
}
