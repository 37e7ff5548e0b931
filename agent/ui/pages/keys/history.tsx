import { type Signal, useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { type KeyValue, type Revision, readHistory } from "../../api/keys.ts";
import { refusalOf } from "../../api/rights.ts";
import { Button } from "../../parts/button.tsx";
import { countChanges } from "../../parts/changed-lines.ts";
import { Diff } from "../../parts/diff.tsx";
import { withActions } from "./actions.ts";
import { shownText } from "./text.ts";

/** Reads the revisions of a key, newest first, and again when the key has another index. */
export function useHistory(name: string, index: number | undefined): Signal<readonly Revision[]> {
	const revisions = useSignal<readonly Revision[]>([]);
	useEffect(() => {
		const ended = new AbortController();
		readHistory(name, ended.signal).then(
			(read) => {
				revisions.value = read;
			},
			() => {
				// The page reports that the agent cannot be reached, and the history is read again with the next change.
			},
		);
		return () => ended.abort();
	}, [index]);
	return revisions;
}

interface HistoryProps {
	readonly revisions: readonly Revision[];
	/** The index of the revision that is compared with the one before it. */
	readonly shown: Signal<number | undefined>;
}

/** Who changed the key, and when? */
export function History({ revisions, shown }: HistoryProps) {
	const toggle = (index: number) => () => {
		shown.value = shown.value === index ? undefined : index;
	};
	return (
		<section class="history" aria-labelledby="history-title">
			<h2 id="history-title">
				History <span class="quiet">{revisions.length}</span>
			</h2>
			{revisions.length === 0 && (
				<p class="quiet">
					No changes are stored for this key. <code>kv_history</code> in the agent’s configuration keeps them.
				</p>
			)}
			<ol>
				{revisions.map((revision, number) => (
					<li key={revision.Index}>
						<button
							type="button"
							class="toggle"
							aria-keyshortcuts={number === 0 ? "h" : undefined}
							aria-pressed={shown.value === revision.Index}
							onClick={toggle(revision.Index)}
						>
							{timeOf(revision)} {revision.Author}
						</button>{" "}
						<span class="quiet">{summaryOf(revision, revisions[number + 1])}</span>
						{revision.Note && <p>“{revision.Note}”</p>}
					</li>
				))}
			</ol>
		</section>
	);
}

function timeOf({ Time: time }: Revision): string {
	const date = new Date(time);
	if (date.getUTCFullYear() === 1970) return "Unknown time";
	const isToday = date.toDateString() === new Date().toDateString();
	return isToday
		? date.toLocaleTimeString()
		: date.toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });
}

function summaryOf(revision: Revision, before: Revision | undefined): string {
	if (revision.Deleted) return "deleted";
	if (before?.Deleted) return "created again";
	if (before === undefined) return "first stored value";
	return countChanges(shownText(before.bytes), shownText(revision.bytes)) || "same value";
}

interface ComparisonProps {
	readonly revisions: readonly Revision[];
	readonly shown: Signal<number | undefined>;
	readonly current: KeyValue | null;
}

/** What did this revision change, and how does one get it back? */
export function Comparison({ revisions, shown, current }: ComparisonProps) {
	const position = revisions.findIndex(({ Index: index }) => index === shown.value);
	const revision = revisions[position];
	if (revision === undefined) return null;
	const before = revisions[position + 1];
	return <ShownRevision key={revision.Index} revision={revision} before={before} shown={shown} current={current} />;
}

interface ShownRevisionProps extends Omit<ComparisonProps, "revisions"> {
	readonly revision: Revision;
	readonly before: Revision | undefined;
}

function ShownRevision({ revision, before, shown, current }: ShownRevisionProps) {
	const refusal = refusalOf({ Resource: "key", Access: "write", Segment: revision.Key }).value;
	const heading = useRef<HTMLHeadingElement>(null);
	// On small screens it is above the list from which it was chosen.
	useEffect(() => heading.current?.focus(), []);
	const close = () => {
		shown.value = undefined;
	};
	return (
		<section aria-labelledby="revision-title">
			<h2 ref={heading} id="revision-title" tabIndex={-1}>
				Revision {revision.Index}
			</h2>
			<p class="quiet">
				{revision.Deleted ? "Deleted" : "Written"} {timeOf(revision)}
				{revision.Author && ` by ${revision.Author}`}
				{before !== undefined && `, compared with revision ${before.Index}`}
			</p>
			<Diff before={shownText(before?.bytes ?? new Uint8Array())} after={shownText(revision.bytes)} />
			<p class="toolbar">
				{!revision.Deleted && revision.Index !== current?.index && (
					<Button refusal={refusal} onClick={withActions(({ askToRestore }) => askToRestore(revision, current, close))}>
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
