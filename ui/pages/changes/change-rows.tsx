import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { stateOfCheck, type TimelineEntry } from "../../../protocol/api/index.ts";
import { shortInstanceName } from "../../../protocol/catalog/instance-name.ts";
import { baseName, parentFolder } from "../../api/key-names.ts";
import { undoChange } from "../../api/keys.ts";
import { denialFor } from "../../api/permissions.ts";
import { parseCause } from "../../cause.ts";
import { confirmAction } from "../../components/action.tsx";
import { Button } from "../../components/button.tsx";
import { Diff } from "../../components/diff.tsx";
import { notify } from "../../components/notices.tsx";
import { Masked, RevealButton } from "../../components/secret.tsx";
import { Reason } from "../../components/state.tsx";
import { Name, Table, toggleKey } from "../../components/table.tsx";
import { formatTime, Time, withPlannedDrainTime } from "../../components/time.tsx";
import { linkTo } from "../../router.ts";
import { serversService } from "../../situation.ts";
import { listNames, pluralize } from "../../words.ts";
import { linkToKey } from "../keys/link.ts";
import { causeOf, deployedProject, type Group, groupChanges } from "./change-list.ts";
import { describeAuthor, describeChange } from "./change-words.ts";
import { IncidentDetails, IncidentRoute, IncidentSummary, parseIncident } from "./incident.tsx";

interface ChangeRowsProps {
	readonly entries: readonly TimelineEntry[];
	readonly rowsMax?: number;
	/** Shown if there are no changes. */
	readonly children: ComponentChildren;
}

/** A table of changes, newest first. A key's values and the undo button stay hidden until the user reveals them. */
export function ChangeRows({ entries, rowsMax, children }: ChangeRowsProps) {
	const revealed = useSignal<ReadonlySet<string>>(new Set());
	const isRevealed = ({ ID: id }: TimelineEntry) => revealed.value.has(id);

	const visibleEntries = entries.filter((entry) => entry.ServiceName !== serversService);
	const rows = groupChanges(visibleEntries).slice(0, rowsMax);
	if (rows.length === 0) return <>{children}</>;

	// The columns are wider if some row has an undo button, or shows a date as well as a time.
	const actionsWidth = rows.some(([entry]) => hasValues(entry)) ? 152 : 88;
	const timeWidth = rows.some(([{ Time: time }]) => formatTime(time).includes(" ")) ? 112 : 64;
	const fitsValuesInline = (entry: TimelineEntry) => hasValues(entry) && hasShortValues(entry);

	return (
		<Table
			label="Changes"
			class="compact headless changes"
			rows={rows}
			rowKey={([{ ID: id }]) => id}
			open={revealed}
			details={(group) =>
				!fitsValuesInline(group[0]) && (
					<div class="check">
						<Details group={group} />
					</div>
				)
			}
			columns={[
				{ label: "Object", width: "26%", cell: (group) => <Subject group={group} /> },
				{
					label: "Change",
					class: "below quiet",
					cell: (group) => <Change group={group} isShown={isRevealed(group[0]) && hasValues(group[0])} />,
				},
				{
					label: "Actions",
					width: actionsWidth,
					class: "after end",
					cell: ([entry]) => (
						<RowActions entry={entry} isRevealed={isRevealed(entry)} onToggle={() => toggleKey(revealed, entry.ID)} />
					),
				},
				{
					label: "Time",
					width: timeWidth,
					class: "beside end",
					cell: ([entry]) => <Time at={entry.Time} />,
				},
			]}
		/>
	);
}

interface RowActionsProps {
	readonly entry: TimelineEntry;
	readonly isRevealed: boolean;
	readonly onToggle: () => void;
}

/** The buttons of a row: reveal and undo for a key's values, or a button for any other details. */
function RowActions({ entry, isRevealed, onToggle }: RowActionsProps) {
	if (hasValues(entry)) {
		// An entry with a `FirstTime` summarizes several changes, which cannot be undone as one.
		const canUndo = isRevealed && entry.FirstTime === undefined;
		return (
			<>
				{canUndo && <UndoButton entry={entry} />}
				<RevealButton isShown={isRevealed} what="values" of={entry.Key ?? ""} onClick={onToggle} />
			</>
		);
	}

	if (detailText(entry) === "") return null;
	return (
		<button type="button" class="plain small" aria-expanded={isRevealed} onClick={onToggle}>
			Details
		</button>
	);
}

/**
 * Returns whether a change has old and new values to show. Deployments and incidents are stored in keys too, but their
 * values are internal data, so they are not shown.
 */
function hasValues(entry: TimelineEntry): boolean {
	return entry.Kind === "key" && deployedProject(entry) === undefined && parseIncident(entry) === undefined;
}

/** Returns the text for a row's details: the note, or else the output of a check that is not passing. */
function detailText({ Note = "", Output = "", After }: TimelineEntry): string {
	return Note || (After === undefined || After === "passing" ? "" : Output);
}

function objectName({ ServiceID: ID, Node = "" }: TimelineEntry): string {
	return ID === undefined ? Node : shortInstanceName({ ID, Node });
}

function Details({ group }: { readonly group: Group }) {
	const [entry] = group;
	if (group.length > 1) return <pre>{group.map((each) => `${objectName(each)}: ${detailText(each)}`).join("\n")}</pre>;
	if (hasValues(entry)) return <ValueDiff entry={entry} />;

	const incident = parseIncident(entry);
	return incident === undefined ? <pre>{detailText(entry)}</pre> : <IncidentDetails incident={incident} />;
}

/** Shows the name of the changed object. For a group, lists or counts the objects. */
function Subject({ group }: { readonly group: Group }) {
	const [{ Kind: kind, Node: node = "", ServiceName: service, Key: key, After: after }] = group;
	const incident = parseIncident(group[0]);
	if (incident !== undefined) return <IncidentRoute incident={incident} />;

	const project = deployedProject(group[0]);
	if (project !== undefined)
		return <Name icon="services" text={project} kind="deployment" href={linkToKey(key ?? "")} />;

	if (key !== undefined) {
		// If one write changed many keys, the key is their folder followed by `*`.
		const href = linkToKey(key.replace(/\*$/, ""));
		return <Name icon={kind === "lock" ? "locks" : "kv"} before={parentFolder(key)} text={baseName(key)} href={href} />;
	}
	if (kind === "leader") return <Name icon="cluster" text={after ?? "No server"} href={linkTo("cluster")} />;

	const nodes = [...new Set(group.map(({ Node = "" }) => Node))];
	if (service === undefined) {
		return (
			<Name
				icon={kind === "session" ? "locks" : "nodes"}
				text={listNames(nodes)}
				href={linkTo("nodes", nodes.length > 1 ? [] : node)}
			/>
		);
	}

	const names = new Set(group.map(objectName));
	const [first = ""] = names;
	const href = linkTo("services", service);
	// The instance's name alone is enough if it contains the name of the service.
	if (names.size === 1 && first.includes(service)) return <Name icon="services" text={first} href={href} />;

	const instancesLabel = names.size === 1 ? first : `${pluralize(names.size, "instance")} on ${listNames(nodes, 2)}`;
	return <Name icon="services" text={service} kind={instancesLabel} href={href} />;
}

/** Describes a change in one line, with its author and note. Once revealed, short values are shown in the line too. */
function Change({ group, isShown }: { readonly group: Group; readonly isShown: boolean }) {
	const [entry] = group;
	const { Kind: kind, CheckID: check = "", Before: before, After: after, Note: note, Output: output } = entry;

	const incident = parseIncident(entry);
	if (incident !== undefined) return <IncidentSummary incident={incident} />;
	if (deployedProject(entry) !== undefined) return <span title={note}>{note}</span>;

	const state = entry.Starting === "after" ? "starting" : stateOfCheck(check, after ?? "passing");
	// A connection error names the address of one instance.
	const reason = group.length > 1 && parseCause(output ?? "").code === "" ? causeOf(entry) : (output ?? "");
	const attribution = describeAuthor(entry);

	return (
		<span title={attribution || undefined}>
			<span class={isShown ? "wide" : undefined}>{describeChange(group)}</span>{" "}
			{kind === "key" && !isShown && <Masked />}
			{isShown && hasShortValues(entry) && (
				<>
					{before !== undefined && <del>{before || "empty"}</del>}
					{before !== undefined && after !== undefined && " → "}
					{after !== undefined && <ins>{after || "empty"}</ins>}
				</>
			)}
			{state !== "passing" && <Reason state={state} text={withPlannedDrainTime(reason ?? "")} />} {attribution}
		</span>
	);
}

/**
 * Returns whether both values fit into the row, which requires a single line of at most 20 characters. A value is null
 * if it is binary or too large for the timeline.
 */
function hasShortValues({ Before: before, After: after }: TimelineEntry): boolean {
	return [before, after].every((text) => text === undefined || (text !== null && /^[^\n]{0,20}\n?$/.test(text)));
}

function ValueDiff({ entry: { Before: before = "", After: after = "" } }: { readonly entry: TimelineEntry }) {
	if (before !== null && after !== null) return <Diff before={before} after={after} />;
	return <p class="quiet">Only text up to 1 KiB is shown here, and none of a secret. See the key's history.</p>;
}

function UndoButton({ entry: { ID: id, Key: key = "" } }: { readonly entry: TimelineEntry }) {
	const denial = denialFor({ Resource: "key", Access: "write", Segment: key.replace(/\*$/, "") }).value;
	const title = `Undo the change to ${key}`;

	const run = async () => {
		// An entry's ID begins with the Raft index of its write.
		const { Index: index } = await undoChange(Number.parseInt(id, 10));
		notify(`The change to ${key} was undone.`, async () => {
			await undoChange(index);
		});
	};

	const effect = "Reverts everything that this write changed. Fails if any of its keys has changed since.";
	return (
		<Button isSmall denial={denial} label={title} onClick={() => confirmAction({ title, effect, verb: "Undo", run })}>
			Undo…
		</Button>
	);
}
