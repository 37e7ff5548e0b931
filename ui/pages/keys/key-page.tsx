import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { type KeyValue, type Revision, readKey } from "../../api/keys.ts";
import { useLive } from "../../api/live.ts";
import { denialFor } from "../../api/permissions.ts";
import { Button } from "../../components/button.tsx";
import { Facts } from "../../components/facts.tsx";
import { Icon } from "../../components/icon.tsx";
import { Menu } from "../../components/menu.tsx";
import { notify } from "../../components/notices.tsx";
import { Loaded, Section } from "../../components/page.tsx";
import { Masked } from "../../components/secret.tsx";
import { Time } from "../../components/time.tsx";
import { UsedBy } from "../../components/used-by.tsx";
import { linkTo } from "../../router.ts";
import { pluralize } from "../../words.ts";
import { withActions } from "./actions.ts";
import { EditKey, type EditKeyProps } from "./editor/editor.tsx";
import { Comparison, History, useHistory } from "./history.tsx";
import { KeyTitle } from "./key-title.tsx";
import { linkToKey } from "./link.ts";
import { MoveActions } from "./move-actions.tsx";
import { decodeUtf8 } from "./text.ts";
import { Value } from "./value.tsx";

/** Set once CodeMirror is loaded, which is half of the UI. */
let openEditor: EditKeyProps["openEditor"] | undefined;

/** The URLs of the keys that are being edited. If the user leaves such a page and returns, the editor is still open. */
const editedUrls = new Set<string>();

/** Shows the value of a key and its history. */
export function KeyPage({ name }: { readonly name: string }) {
	const live = useLive((signal) => readKey(name, signal)).value;
	const { revisions, isCurrent } = useHistory(name, live.value?.index);
	const selected = useSignal<number | undefined>(undefined);
	// Later writes can push the selected revision out of the history.
	const isComparing = revisions.some(({ Index: index }) => index === selected.value);

	const url = linkToKey(name);
	const isEditing = useSignal(editedUrls.has(url));
	const isRevealed = useSignal(false);
	const toggle = () => {
		isRevealed.value = !isRevealed.value;
	};

	// Remember the last value, so that it can still be shown after the key is deleted.
	const lastValue = useRef<KeyValue | null>(null);
	const current = live.value ?? null;
	if (current !== null) lastValue.current = current;

	// A secret is hidden again after each change, also after the user's own.
	useEffect(() => {
		if (current?.isSecret) isRevealed.value = false;
	}, [current?.index, isEditing.value]);

	const edit = async () => {
		try {
			openEditor ??= (await import("./editor/text-editor.ts")).openTextEditor;
			editedUrls.add(url);
			selected.value = undefined;
			isRevealed.value = true;
			isEditing.value = true;
		} catch {
			notify("Failed to load the editor. Try again when the agent is reachable.");
		}
	};

	const close = () => {
		editedUrls.delete(url);
		isEditing.value = false;
	};

	return (
		<>
			<KeyTitle name={name}>
				{!isEditing.value && live.value !== undefined && (
					<KeyActions name={name} value={current} canUndo={revisions.length > 0} edit={() => void edit()} />
				)}
			</KeyTitle>
			<Loaded live={live}>
				{() => (
					<>
						{current !== null && <KeyFacts value={current} latest={revisions[0]} />}
						<Comparison revisions={revisions} selected={selected} current={current} />
						{isEditing.value && openEditor !== undefined ? (
							<Section title="Value">
								<EditKey name={name} current={current} close={close} openEditor={openEditor} />
							</Section>
						) : isComparing ? undefined : (
							<CurrentValue
								value={lastValue.current}
								isDeleted={current === null}
								isRevealed={isRevealed.value}
								toggle={toggle}
							/>
						)}
						<History revisions={revisions} selected={selected} current={current} isCurrent={isCurrent} />
						<Section title="Used by">
							<UsedBy of={{ key: name }} />
						</Section>
					</>
				)}
			</Loaded>
		</>
	);
}

function KeyFacts({
	value: { bytes, flags, session, isSecret },
	latest,
}: {
	readonly value: KeyValue;
	readonly latest: Revision | undefined;
}) {
	return (
		<Facts
			facts={{
				Size: !isSecret && pluralize(bytes.length, "byte"),
				Secret: isSecret && "Stored encrypted",
				Changed: latest && Date.parse(latest.Time) > 0 && <Time at={latest.Time} />,
				By: latest?.Author,
				Flags: flags !== "0" && flags,
				"Locked by": session && (
					<a class="address" href={`${linkTo("locks")}?filter=${session}`}>
						Session {session.slice(0, 8)}
					</a>
				),
			}}
		/>
	);
}

interface CurrentValueProps {
	/** The last known value, which is kept after the key is deleted. */
	readonly value: KeyValue | null;
	readonly isDeleted: boolean;
	readonly isRevealed: boolean;
	readonly toggle: () => void;
}

/** Shows the value only when the user asks for it, because any value may be a secret. */
function CurrentValue({ value, isDeleted, isRevealed, toggle }: CurrentValueProps) {
	if (value === null) return <p class="empty">This key does not exist. “Create” opens the editor.</p>;

	const showLabel = value.isSecret ? "Reveal" : "Show value";
	const button = (
		<Button isSmall shortcut="v" onClick={toggle}>
			<Icon name="eye" />
			{isRevealed ? "Hide value" : showLabel}
		</Button>
	);

	return (
		<Section title="Value" actions={button}>
			{isDeleted && <p class="notice">This key was deleted. Its last value was:</p>}
			{isRevealed ? (
				<Value name={value.key} bytes={value.bytes} />
			) : (
				<p class="empty">
					<Masked />
				</p>
			)}
		</Section>
	);
}

interface KeyActionsProps {
	readonly name: string;
	readonly value: KeyValue | null;
	readonly canUndo: boolean;
	readonly edit: () => void;
}

function KeyActions({ name, value, canUndo, edit }: KeyActionsProps) {
	const denial = denialFor({ Resource: "key", Access: "write", Segment: name }).value;
	const isText = value === null || decodeUtf8(value.bytes) !== undefined;

	return (
		<>
			{isText && (
				<Button isPrimary shortcut="e" denial={denial} onClick={edit}>
					{value === null ? "Create" : "Edit"}
				</Button>
			)}
			{value !== null && canUndo && (
				<Button shortcut="u" denial={denial} onClick={withActions(({ confirmUndo }) => confirmUndo(value))}>
					Undo last change…
				</Button>
			)}
			<Menu text="More">
				{value !== null && <MoveActions name={name} denial={denial} />}
				<Button denial={denial} onClick={withActions(({ promptForFile }) => promptForFile(name, value))}>
					Upload a file
				</Button>
				{value !== null && <Button onClick={withActions(({ downloadValue }) => downloadValue(value))}>Download</Button>}
			</Menu>
		</>
	);
}
