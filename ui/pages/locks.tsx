import { useSignal } from "@preact/signals";
import type { SessionLocks } from "../../protocol/api/index.ts";
import { useLive } from "../api/live.ts";
import { type Lock, type Locks, readLocks, releaseLock, restoreLock } from "../api/locks.ts";
import { denialFor } from "../api/permissions.ts";
import { isAnonymous } from "../api/token.ts";
import { confirmAction } from "../components/action.tsx";
import { Button } from "../components/button.tsx";
import { SearchField } from "../components/choices.tsx";
import { Command } from "../components/copy.tsx";
import { DestroySession, sessionTitle } from "../components/destroy-session.tsx";
import { matchesFilter, NoMatches } from "../components/filter.tsx";
import { notify } from "../components/notices.tsx";
import { Loaded, Section, Title } from "../components/page.tsx";
import { type Column, Name, Table } from "../components/table.tsx";
import { formatTime, Time } from "../components/time.tsx";
import { UsedBy } from "../components/used-by.tsx";
import { getParameter, linkTo } from "../router.ts";
import { linkToKey } from "./keys/link.ts";

/** If there are at most this many locks, their rows start expanded. */
const expandedMax = 3;
const exampleCommand = "disco lock locks/deploy ./deploy.sh";

/** Shows who holds each lock, and since when. */
export function LocksPage() {
	const live = useLive(readLocks).value;
	return (
		<>
			<Title text="Locks" about="A lock is held until it is released or its session ends.">
				<SearchField label="Filter by key, session or node" />
			</Title>
			<Loaded live={live}>{(value) => <Sessions {...value} isPartial={live.isPartial} />}</Loaded>
		</>
	);
}

/** Shows the locks that match the filter, followed by the matching sessions that hold no lock. */
function Sessions({ sessions, locks: all, isPartial }: Locks & { readonly isPartial: boolean }) {
	const locks = all
		.filter(({ name, session }) => matchesFilter(name, session.Name, session.Node, session.ID))
		.toSorted((a, b) => (a.name < b.name ? -1 : 1));
	const idle = sessions.filter(
		(session) => session.Keys.length === 0 && matchesFilter(session.Name, session.Node, session.ID),
	);

	const isFiltered = getParameter("filter") !== "";
	if (isFiltered && locks.length + idle.length === 0) return <NoMatches />;

	return (
		<>
			{locks.length > 0 && <LockTable locks={locks} />}
			{locks.length === 0 && !isFiltered && !isPartial && !isAnonymous() && (
				<p class="empty">
					No locks are held. This command holds one while a program runs: <Command text={exampleCommand} />
				</p>
			)}
			{idle.length > 0 && <IdleSessions sessions={idle} />}
		</>
	);
}

const lockKey = ({ name, session }: Lock) => `${session.ID} ${name}`;

const expiryColumn: Column<Pick<Lock, "session">> = {
	label: "Expires",
	width: 132,
	class: "quiet",
	cell: ({ session }) => describeExpiry(session),
};
const sinceColumn = { label: "Since", width: 80, class: "beside end" };

const rolePrefixes = { holder: "", waiter: "Waiting: ", unknown: "Holding or waiting: " };

/** The table of locks. Expanding a row shows who is waiting for the lock. */
function LockTable({ locks }: { readonly locks: readonly Lock[] }) {
	const open = useSignal<ReadonlySet<string>>(new Set(locks.length <= expandedMax ? locks.map(lockKey) : []));
	return (
		<Table<Lock>
			label="Locks"
			rows={locks}
			rowKey={lockKey}
			rowName={({ name }) => name}
			open={open}
			details={(lock) => <LockDetails {...lock} />}
			columns={[
				{
					label: "Key",
					width: "30%",
					cell: ({ name, session }) => <Name icon="locks" text={name.replace(`/${session.ID}`, "/…")} />,
				},
				{
					label: "Held by",
					class: "below",
					cell: ({ session, role }) => <Holder session={session} prefix={rolePrefixes[role]} />,
				},
				expiryColumn,
				{ ...sinceColumn, cell: ({ since }) => <Time at={since} isAge /> },
				{
					label: "Actions",
					head: "",
					width: 104,
					class: "after end",
					cell: (lock) => lock.role !== "waiter" && <ReleaseButton {...lock} />,
				},
			]}
		/>
	);
}

function ReleaseButton({ name, session }: Lock) {
	const denial = denialFor({ Resource: "key", Access: "write", Segment: name }).value;
	return (
		<Button
			isSmall
			denial={denial}
			shortcut="r"
			label={`Release ${name}`}
			onClick={() => confirmRelease(name, session)}
		>
			Release…
		</Button>
	);
}

/** The details of a lock: the programs that watch its key, and the actions for the key and the session. */
function LockDetails({ name, session }: Lock) {
	return (
		<div class="check">
			<UsedBy of={{ key: name }} />
			<div class="actions">
				<p>Programs waiting for the lock watch its key. The holder usually does too.</p>
				<a class="button small" href={linkToKey(name)}>
					Show the key
				</a>
				<DestroySession session={session} />
			</div>
		</div>
	);
}

function Holder({
	session: { Name: name, ID: id, Node: node },
	prefix,
}: {
	readonly session: SessionLocks;
	readonly prefix?: string;
}) {
	return (
		<span class="why" title={`${name} ${id}`}>
			{prefix}
			<b>{name || `Session ${id.slice(0, 8)}`}</b> on <a href={linkTo("nodes", node)}>{node}</a>
		</span>
	);
}

/**
 * Describes when a session expires: as a countdown if that is less than five minutes away, and otherwise as a time of
 * day.
 */
function describeExpiry({ ExpiresAt: expires }: SessionLocks): string {
	if (expires === "") return "Never";
	const seconds = Math.max(0, Math.round((Date.parse(expires) - Date.now()) / 1_000));
	return seconds < 300 ? `In ${seconds} s` : `At ${formatTime(expires)}`;
}

/**
 * Lists the sessions that hold no lock. Their programs may be waiting for one, or may use the session only to show that
 * they are alive.
 */
function IdleSessions({ sessions }: { readonly sessions: readonly SessionLocks[] }) {
	return (
		<Section title="Sessions without a lock">
			<Table<Pick<Lock, "session">>
				label="Sessions"
				rows={sessions.map((session) => ({ session }))}
				rowKey={({ session }) => session.ID}
				columns={[
					{ label: "Session", cell: ({ session }) => <Holder session={session} /> },
					expiryColumn,
					{ ...sinceColumn, cell: ({ session }) => <Time at={session.CreatedAt} isAge /> },
					{
						label: "Actions",
						head: "",
						width: 148,
						class: "after end",
						cell: ({ session }) => <DestroySession session={session} />,
					},
				]}
			/>
		</Section>
	);
}

function confirmRelease(name: string, session: SessionLocks): void {
	const { ID: id, Node: node } = session;
	confirmAction({
		title: `Release ${name}`,
		effect: (
			<p>
				Takes the lock away from {sessionTitle(session)} on {node}. Others can acquire it immediately. If the holder is{" "}
				<code>disco lock</code>, it stops its command, and Undo cannot start that again. Other programs may keep running
				without noticing.
			</p>
		),
		verb: "Release",
		run: async () => {
			const index = await releaseLock(name, id);
			if (index === undefined) notify(`${name} was already free.`);
			else notify(`${name} is free.`, () => restoreLock(name, id, index));
		},
	});
}
