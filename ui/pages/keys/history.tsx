import type { Signal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { type KeyValue, type Revision, readHistory } from "../../api/keys.ts";
import { useRead } from "../../api/live.ts";
import { denialFor } from "../../api/permissions.ts";
import { Button } from "../../components/button.tsx";
import { countChanges } from "../../components/changed-lines.ts";
import { Icon } from "../../components/icon.tsx";
import { Section } from "../../components/page.tsx";
import { formatTime } from "../../components/time.tsx";
import { withActions } from "./actions.ts";
import { displayText } from "./text.ts";
import { showDifference } from "./value-diff.tsx";

/**
 * Reads the revisions of a key, newest first, and rereads them when the key's index changes. `isCurrent` is false until
 * they have been read for this index.
 */
export function useHistory(name: string, index: number | undefined) {
	const loaded = useRead(async (signal) => ({ index, revisions: await readHistory(name, signal) }), [index]);
	return { revisions: loaded?.revisions ?? [], isCurrent: loaded !== undefined && loaded.index === index };
}

interface HistoryProps {
	readonly revisions: readonly Revision[];
	/** The index of the selected revision, which is compared with the one before it. Undefined if none is selected. */
	readonly selected: Signal<number | undefined>;
	readonly current: KeyValue | null;
	/** Whether the revisions were read for the current value. */
	readonly isCurrent: boolean;
}

/** Shows who changed the key, and when. */
export function History({ revisions, selected, current, isCurrent }: HistoryProps) {
	const toggle = (index: number) => () => {
		selected.value = selected.value === index ? undefined : index;
	};

	return (
		<Section title="History">
			{revisions.length === 0 && isCurrent && (
				<p class="empty">
					<span>
						No changes are stored for this key.{" "}
						{current !== null && (
							<>
								Either <code>kv_history</code> does not cover it, or its last change is older than the history.
							</>
						)}
					</span>
				</p>
			)}
			{revisions.length > 0 && (
				<ol class="box entries history">
					{revisions.map((revision, position) => (
						<li key={revision.Index}>
							<span>
								<b>{revisionTime(revision)}</b> <span class="quiet">{revision.Author}</span>
							</span>
							<span class="quiet">
								{summarizeRevision(revision, revisions[position + 1], current)}{" "}
								{revision.Note && <b>“{revision.Note}”</b>}
							</span>
							<button
								type="button"
								class="plain small"
								aria-label={`Show change at ${revisionTime(revision)}`}
								aria-keyshortcuts={position === 0 ? "h" : undefined}
								aria-pressed={selected.value === revision.Index}
								onClick={toggle(revision.Index)}
							>
								<Icon name="eye" />
								Show change
							</button>
						</li>
					))}
				</ol>
			)}
		</Section>
	);
}

function revisionTime({ Time: time }: Revision): string {
	return Date.parse(time) > 0 ? formatTime(time) : "an unknown time";
}

function summarizeRevision(revision: Revision, before: Revision | undefined, current: KeyValue | null): string {
	if (revision.Deleted) return "Deleted";
	if (before?.Deleted) return "Recreated";
	if (before === undefined) return describeOldest(revision, current);
	if (revision.Secret) return "New secret value";
	if (before.Secret) return "No longer a secret";
	const lines = countChanges(displayText(before.bytes), displayText(revision.bytes));
	return lines === "" ? "Same value" : `Lines ${lines}`;
}

/** Describes the oldest revision. Only a key that has existed ever since shows whether there were earlier values. */
function describeOldest({ Index: index }: Revision, current: KeyValue | null): string {
	if (current === null || current.createdAt > index) return "Oldest stored value";
	return current.createdAt === index ? "Created" : "Older values were dropped";
}

interface ComparisonProps {
	readonly revisions: readonly Revision[];
	readonly selected: Signal<number | undefined>;
	readonly current: KeyValue | null;
}

/** Shows what the selected revision changed, and offers to restore it. */
export function Comparison({ revisions, selected, current }: ComparisonProps) {
	const position = revisions.findIndex(({ Index: index }) => index === selected.value);
	const revision = revisions[position];
	if (revision === undefined) return null;
	const before = revisions[position + 1];
	return (
		<SelectedRevision key={revision.Index} revision={revision} before={before} selected={selected} current={current} />
	);
}

interface ShownRevisionProps extends Omit<ComparisonProps, "revisions"> {
	readonly revision: Revision;
	readonly before: Revision | undefined;
}

function SelectedRevision({ revision, before, selected, current }: ShownRevisionProps) {
	const denial = denialFor({ Resource: "key", Access: "write", Segment: revision.Key }).value;
	const heading = useRef<HTMLHeadingElement>(null);
	// Move the focus here, because the comparison appears above the list that the user clicked in.
	useEffect(() => heading.current?.focus(), []);

	const close = () => {
		selected.value = undefined;
	};

	return (
		<section class="section" aria-labelledby="revision-title">
			<h2 ref={heading} id="revision-title" tabIndex={-1}>
				Change at {revisionTime(revision)}
				{revision.Author && ` by ${revision.Author}`}
			</h2>
			{before === undefined && !revision.Secret && revision.Index !== current?.createdAt && (
				<p class="quiet">No earlier value is stored, so all lines appear as new.</p>
			)}
			{showDifference(before, revision)}
			<p class="actions">
				{!revision.Deleted && revision.Index !== current?.index && (
					<Button
						denial={denial}
						onClick={withActions(({ confirmRestore }) => confirmRestore(revision, current, close))}
					>
						Restore this value…
					</Button>
				)}
				<button type="button" onClick={close}>
					Show the current value
				</button>
			</p>
		</section>
	);
}
