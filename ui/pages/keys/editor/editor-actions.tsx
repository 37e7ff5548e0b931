import type { KvChanges } from "../../../../lib/api/index.ts";
import { baseName, isFolder, parentFolder } from "../../../api/key-names.ts";
import {
	type BulkOptions,
	copyKeys,
	deleteKey,
	deleteKeys,
	exportKeys,
	getAuthor,
	importKeys,
	type KeyValue,
	type NewValue,
	type Revision,
	readHistory,
	readKey,
	setAuthor,
	undoChange,
	writeKey,
	writtenKeysMax,
} from "../../../api/keys.ts";
import { type Action, confirmAction } from "../../../components/action.tsx";
import { Diff } from "../../../components/diff.tsx";
import { notify } from "../../../components/notices.tsx";
import { UsedBy } from "../../../components/used-by.tsx";
import { navigate } from "../../../router.ts";
import { settings } from "../../../settings.ts";
import { linkToKey } from "../link.ts";
import { displayText } from "../text.ts";
import { refreshTree } from "../tree.tsx";

/** If a deletion affects more keys than this, the user must type the name of the first selected entry to confirm. */
const keysWithoutTypingMax = 100;
/** Maximum number of names that a dialog lists. */
const listedNamesMax = 5;
const timeoutMs = 10_000;
/**
 * Maximum size of a file that the user can upload or import. It only protects the browser, because the agent's default
 * limits are lower.
 */
const fileBytesMax = 16 * 1024 ** 2;

const noteField = { label: "Note" };

/**
 * A field for the author name that is stored with the change. It is hidden if ACLs are enabled, because the token's
 * description is stored instead.
 */
export function Author() {
	if (settings.acls) return null;
	return (
		<label>
			Your name
			<input
				autocomplete="name"
				defaultValue={getAuthor()}
				onInput={({ currentTarget }) => setAuthor(currentTarget.value)}
			/>
		</label>
	);
}

/**
 * Shows a notice after a write to one key. The notice offers to undo the write, unless it changed nothing or someone
 * else has written the key since.
 */
export async function reportWrite(text: string, { key, bytes, index }: NewValue): Promise<void> {
	refreshTree();

	// Read the key back to learn the index of the write, which is needed to undo it. If the read fails, the write is
	// still reported, but cannot be undone.
	const value = await readKey(key, AbortSignal.timeout(timeoutMs)).then(
		(read) => read.value,
		() => null,
	);

	const isOurWrite = value !== null && value.index !== index && displayText(value.bytes) === displayText(bytes);
	notify(text, isOurWrite ? () => undo(value.index) : undefined);
}

async function undo(index: number): Promise<void> {
	await undoChange(index);
	refreshTree();
}

/** Shows a notice that counts the keys that a bulk change affected, and offers to undo the change if possible. */
function reportChanges({ Index: index, New: created, Changed: changed, Deleted: deleted }: KvChanges): void {
	refreshTree();

	const outcomes = [
		["created", created],
		["overwritten", changed],
		["deleted", deleted],
	] as const;
	const texts = outcomes.filter(([, names]) => names.length > 0).map(([verb, names]) => `${countKeys(names)} ${verb}`);

	// The index is 0 if nothing was written.
	const canUndo = index !== 0 && deleted.length <= writtenKeysMax;
	notify(`${texts.join(", ") || "Nothing changed"}.`, canUndo ? () => undo(index) : undefined);
}

function countKeys({ length: count }: readonly string[]): string {
	return count === 1 ? "1 key" : `${count.toLocaleString()} keys`;
}

/** Writes a value. Throws if the key has changed since the page read it. */
async function writeIfUnchanged(value: NewValue, note: string): Promise<void> {
	if (!(await writeKey(value, note))) throw conflictError();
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

			const copy = (options: BulkOptions) => copyKeys(from, to, { move: isMove, ...options });
			const preview = await copy({ dry: true, overwrite: true });

			confirmChanges({ title: `${verb} ${from} to ${to}`, verb, effect: "" }, preview, async (overwrite) => {
				const changes = await copy({ overwrite });
				navigate(linkToKey(to));
				return changes;
			});
		},
	});
}

/**
 * Returns the full new name of a key or folder, given the name that the user typed. A folder gets its trailing slash if
 * that is missing. If the user typed a folder for a key, the key keeps its last segment.
 */
function resolveNewName(from: string, typed: string): string {
	if (isFolder(from) === isFolder(typed)) return typed;
	return isFolder(from) ? `${typed}/` : typed + baseName(from);
}

/**
 * Shows a preview of the changes, and applies them once the user confirms. `run` may overwrite keys only if the preview
 * showed that it would.
 */
function confirmChanges(
	{ title, verb, typed, effect }: Omit<Action, "run">,
	preview: KvChanges,
	run: (overwrite: boolean) => Promise<KvChanges>,
): void {
	confirmAction({
		title,
		verb,
		typed,
		effect: (
			<>
				<ul>{listEffects(preview)}</ul>
				{effect}
				<Author />
			</>
		),
		run: async () => reportChanges(await run(preview.Changed.length > 0)),
	});
}

function listEffects({ New: created, Changed: changed, Equal: equal, Deleted: deleted }: KvChanges) {
	const effects = [
		["Creates", created],
		["Overwrites", changed],
		["Deletes", deleted],
		["Does not change", equal],
	] as const;
	return effects
		.filter(([, names]) => names.length > 0)
		.map(([verb, names]) => (
			<li key={verb}>
				{verb} {countKeys(names)}
				<span class="quiet">
					{" "}
					{names.slice(0, listedNamesMax).join(", ")}
					{names.length > listedNamesMax && " …"}
				</span>
			</li>
		));
}

/** Asks for confirmation, then deletes keys, and folders with everything below them. */
export async function confirmDelete(names: readonly string[]): Promise<void> {
	const preview = await deleteKeys(names, { dry: true });
	const [first = ""] = names;
	const title = names.length === 1 ? `Delete ${first}` : `Delete ${names.length} entries`;
	const typed = preview.Deleted.length > keysWithoutTypingMax ? first : undefined;

	const effect = (
		<>
			{preview.Deleted.length > writtenKeysMax && (
				<p class="notice critical">
					This cannot be undone, because at most {writtenKeysMax.toLocaleString()} keys can be restored. “Export” saves
					them in a file.
				</p>
			)}
			{names.slice(0, listedNamesMax).map((name) => (
				<section key={name}>
					<h3>Used by {names.length > 1 && name}</h3>
					<UsedBy of={isFolder(name) ? { prefix: name } : { key: name }} />
				</section>
			))}
		</>
	);

	confirmChanges({ title, verb: "Delete", typed, effect }, preview, () => deleteKeys(names, {}));
}

/** Shows the difference from an earlier revision, and writes that revision's value once the user confirms. */
export function confirmRestore(revision: Revision, current: KeyValue | null, onRestored: () => void): void {
	const { Key: key, bytes, flags } = revision;
	const value = { key, bytes, flags, index: current?.index ?? 0 };

	confirmAction({
		title: `Restore an earlier value of ${key}`,
		effect: (
			<>
				<Diff before={displayText(current?.bytes ?? new Uint8Array())} after={displayText(bytes)} />
				<Author />
			</>
		),
		verb: "Restore",
		field: noteField,
		run: async (note) => {
			await writeIfUnchanged(value, note);
			onRestored();
			await reportWrite(`${key} was restored.`, value);
		},
	});
}

/** Reverts the last change to a key. Other keys that were written in the same change are not affected. */
export async function confirmUndo({ key, index, createdAt, bytes }: KeyValue): Promise<void> {
	const [last, previous] = await readHistory(key, AbortSignal.timeout(timeoutMs));
	// The history may have been trimmed. A single revision is enough only if it is the one that created the key.
	if (last === undefined || (previous === undefined && createdAt !== last.Index))
		throw new Error("The previous value is not stored.");

	const wasMissing = previous === undefined || previous.Deleted;
	const note = "Undo of the last change";
	confirmAction({
		title: `Undo the last change to ${key}`,
		effect: wasMissing ? (
			<p>Deletes the key, because it did not exist before.</p>
		) : (
			<Diff before={displayText(bytes)} after={displayText(previous.bytes)} />
		),
		verb: "Undo",
		run: async () => {
			if (!wasMissing) await writeIfUnchanged({ key, bytes: previous.bytes, flags: previous.flags, index }, note);
			else if (!(await deleteKey({ key, index }, note))) throw conflictError();
			refreshTree();
			notify(`The last change to ${key} was undone.`);
		},
	});
}

/** Lets the user choose a file, and replaces a key's value with its content after a confirmation. */
export async function promptForFile(key: string, current: KeyValue | null): Promise<void> {
	const file = await pickFile();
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
				<Diff before={displayText(current?.bytes ?? new Uint8Array())} after={displayText(value.bytes)} />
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
	const exported = await file.text();

	confirmAction({
		title: `Import ${file.name}`,
		effect: <p>You can review the changes before anything is written.</p>,
		field: { label: "Key prefix", initial: allKeysStartWith(exported, folder) ? "" : folder },
		verb: "Continue",
		run: async (prefix) => {
			const preview = await importKeys(prefix, exported, { dry: true, overwrite: true });
			confirmChanges({ title: `Import keys from ${file.name}`, verb: "Import", effect: "" }, preview, (overwrite) =>
				importKeys(prefix, exported, { overwrite }),
			);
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

/** Resolves when the user has chosen a file. Fails if it is too large. */
function pickFile(): Promise<File> {
	return new Promise((resolve, reject) => {
		const input = document.createElement("input");
		input.type = "file";
		input.onchange = () => {
			const file = input.files?.[0];
			if (file === undefined) return;
			if (file.size <= fileBytesMax) resolve(file);
			else reject(new Error(`${file.name} is larger than ${fileBytesMax / 1024 ** 2} MiB.`));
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
	const { text, isComplete } = await exportKeys(names);
	download(`${name.replace(/\/$/, "").replaceAll("/", "-") || "keys"}.json`, text);
	if (!isComplete) notify("The file is incomplete, because this token cannot read some of the keys.");
}

function download(name: string, content: BlobPart): void {
	const link = document.createElement("a");
	link.href = URL.createObjectURL(new Blob([content]));
	link.download = name;
	link.click();
	setTimeout(() => URL.revokeObjectURL(link.href), timeoutMs);
}
