import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { KvPageEntry } from "../../../protocol/api/index.ts";
import { isFolder } from "../../api/key-names.ts";
import { readKey } from "../../api/keys.ts";
import { useRead } from "../../api/live.ts";
import { denialOfDeletion } from "../../api/permissions.ts";
import { describeError } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { Masked, RevealButton } from "../../components/secret.tsx";
import { Name, Table, toggleKey } from "../../components/table.tsx";
import { pluralize } from "../../words.ts";
import { withActions } from "./actions.ts";
import { linkToKey } from "./link.ts";
import { decodeUtf8 } from "./text.ts";

interface KeyTableProps {
	readonly entries: readonly KvPageEntry[];
	/** Returns the text of an entry's link. */
	readonly label: (name: string) => string;
	/** Shown below the last row, if more names exist. */
	readonly more: ComponentChildren;
}

/** A table of selectable keys and folders. A value is read only when the user asks for it. */
export function KeyTable({ entries, label, more }: KeyTableProps) {
	const revealed = useSignal<ReadonlySet<string>>(new Set());
	// Secrets are revealed only one by one.
	const keys = entries
		.filter(({ Name: name, Secret: isSecret }) => !isFolder(name) && !isSecret)
		.map(({ Name: name }) => name);
	const toggleAll = () => {
		revealed.value = new Set(revealed.value.size === 0 ? keys : []);
	};

	return (
		<Table
			label="Keys"
			class="compact"
			rows={entries}
			rowKey={({ Name: name }) => name}
			actions={(selected) => (
				<>
					{more && <span>More names exist than the {entries.length.toLocaleString("en")} that are listed.</span>}
					<SelectionActions names={selected.map(({ Name: name }) => name)} />
				</>
			)}
			columns={[
				{
					label: "Name",
					width: "38%",
					cell: ({ Name: name, Session: session }) => (
						<Name
							text={label(name)}
							icon={isFolder(name) ? "folder" : session ? "locks" : "kv"}
							kind={session ? "locked" : ""}
							href={linkToKey(name)}
						/>
					),
				},
				{
					label: "Value",
					class: "below",
					cell: ({ Name: name, Line: line, ModifyIndex: index }) => {
						if (isFolder(name)) return undefined;
						if (revealed.value.has(name)) return <ValueLine name={name} index={index} />;
						return line === undefined ? <Masked /> : <code>{line}</code>;
					},
				},
				{
					label: "Actions",
					head: keys.length > 0 && (
						<RevealButton isShown={revealed.value.size > 0} what="values" of="all keys" onClick={toggleAll} />
					),
					width: 128,
					class: "after end",
					cell: ({ Name: name }) =>
						!isFolder(name) && (
							<RevealButton
								isShown={revealed.value.has(name)}
								what="value"
								of={name}
								onClick={() => toggleKey(revealed, name)}
							/>
						),
				},
				{
					label: "Size",
					width: 112,
					class: "beside end",
					cell: ({ Name: name, Count = 0, Size = 0, Secret: isSecret }) => {
						if (isFolder(name)) return pluralize(Count, "key");
						return isSecret ? "Secret" : pluralize(Size, "byte");
					},
				},
			]}
		>
			{more}
		</Table>
	);
}

/** Maximum number of characters of a value that a row shows. */
const lengthMax = 200;

/** Reads a key's value and shows its beginning. It is read again when `index`, the key's modify index, changes. */
function ValueLine({ name, index }: { readonly name: string; readonly index: number | undefined }) {
	const content = useRead(
		(signal) =>
			readKey(name, signal).then(({ value }) => {
				const text = value === null ? "" : decodeUtf8(value.bytes);
				if (text === undefined) return "Not text";
				return text === "" ? "Empty" : <code>{text.slice(0, lengthMax)}</code>;
			}, describeError),
		[index],
	);
	return <>{content}</>;
}

/** Maximum number of selected names whose permissions decide whether the button is enabled. */
const checkedNamesMax = 64;

function SelectionActions({ names }: { readonly names: readonly string[] }) {
	// The agent checks all names for the preview of the deletion.
	const denial = names
		.slice(0, checkedNamesMax)
		.map(denialOfDeletion)
		.find((reason) => reason !== undefined);
	return (
		<>
			<Button onClick={withActions(({ downloadKeys }) => downloadKeys(names))}>Export</Button>
			<Button isDanger denial={denial} onClick={withActions(({ confirmDelete }) => confirmDelete(names))}>
				Delete…
			</Button>
		</>
	);
}
