/**
 * Keeps the current registrations of living agents through a restore. Those agents would write them again at their next
 * sync, but until then clients would get the containers of the snapshot's time, whose addresses may belong to others.
 */
import { pauseCounter, type Steps } from "../../lib/async/steps.ts";
import { SnapshotEncoder } from "../fsm/index.ts";
import {
	type CatalogSnapshot,
	type CheckRecord,
	checksOfSession,
	foldCase,
	type SessionBehavior,
	type SessionRecord,
	type SnapshotRecord,
} from "../state/index.ts";

/** The check that passes while gossip reaches a node's agent. External nodes have none. */
const gossipCheckId = "serfHealth";

/** The part of the current catalog that is kept. All names and IDs are in lower case. */
interface LiveCatalog {
	readonly records: SnapshotRecord[];
	/** The ID of each node, by its name. */
	readonly nodes: Map<string, string>;
	/** The checks that can hold a session, as `checkKey` writes them. */
	readonly holdingChecks: Set<string>;
}

/** The records of the snapshot that the restore drops. */
interface Losses {
	/** The nodes that have another ID by now, or another name. */
	readonly replacedNodes: Set<string>;
	/** The sessions whose checks have failed or are gone. No later write would end them, and release their locks. */
	readonly sessions: Map<string, SessionBehavior>;
}

/**
 * Encodes a snapshot with the `current` nodes, services and checks of the living agents instead of its own. `readSaved`
 * returns the snapshot's records, and is called twice. `savedIndex` is the snapshot's index.
 */
export function* encodeWithLiveRegistrations(
	readSaved: () => Iterable<SnapshotRecord>,
	savedIndex: number,
	current: CatalogSnapshot,
): Steps<Uint8Array[]> {
	const live = yield* readLiveCatalog(current);
	const losses = yield* findLosses(readSaved(), live);

	const encoder = new SnapshotEncoder();
	const pieces: Uint8Array[] = [];
	const services = new Set<string>();
	const serviceIndexes = new Map<string, number>();
	const isPauseDue = pauseCounter();

	function* add(record: SnapshotRecord | undefined): Steps<void> {
		if (record?.kind === "service") services.add(foldCase(record.value.service));
		const piece = record && encoder.add(record);
		if (piece !== undefined) pieces.push(piece);
		if (isPauseDue() || piece !== undefined) yield;
	}

	for (const record of readSaved()) {
		if (record.kind === "service-index") serviceIndexes.set(record.value.service, record.value.index);
		yield* add(keep(record, live, losses));
	}
	for (const record of live.records) yield* add(record);

	// A current index would hide from watchers that the restore has changed the service's instances on other nodes.
	for (const service of services)
		yield* add({ kind: "service-index", value: { service, index: serviceIndexes.get(service) ?? savedIndex } });
	return [...pieces, encoder.end()];
}

function* readLiveCatalog({ nodes, services, checks, nodeIndexes }: CatalogSnapshot): Steps<LiveCatalog> {
	const live: LiveCatalog = { records: [], nodes: new Map(), holdingChecks: new Set() };
	const isPauseDue = pauseCounter();

	const allChecks: CheckRecord[] = [];
	for (const check of checks) {
		if (check.checkId === gossipCheckId && check.status === "passing") live.nodes.set(foldCase(check.node), "");
		allChecks.push(check);
		if (isPauseDue()) yield;
	}

	function* records() {
		for (const value of nodes) yield { kind: "node", value } as const;
		for (const value of services) yield { kind: "service", value } as const;
		for (const value of allChecks) yield { kind: "check", value } as const;
		for (const value of nodeIndexes) yield { kind: "node-indexes", value } as const;
	}

	for (const record of records()) {
		if (isPauseDue()) yield;
		const node = foldCase(record.value.node);
		if (!live.nodes.has(node)) continue;

		live.records.push(record);
		if (record.kind === "node") live.nodes.set(node, foldCase(record.value.id));
		if (record.kind === "check" && record.value.status !== "critical")
			live.holdingChecks.add(checkKey(node, record.value.checkId));
	}
	return live;
}

function* findLosses(saved: Iterable<SnapshotRecord>, live: LiveCatalog): Steps<Losses> {
	const liveIds = new Set(live.nodes.values());
	const losses: Losses = { replacedNodes: new Set(), sessions: new Map() };
	const sessions: SessionRecord[] = [];
	const isPauseDue = pauseCounter();

	for (const { kind, value } of saved) {
		if (kind === "session") sessions.push(value);
		if (kind === "node" && value.id !== "") {
			const [node, id] = [foldCase(value.node), foldCase(value.id)];
			if (live.nodes.has(node) ? live.nodes.get(node) !== id : liveIds.has(id)) losses.replacedNodes.add(node);
		}
		if (isPauseDue()) yield;
	}

	for (const session of sessions) {
		const node = foldCase(session.node);
		const hasLostCheck = checksOfSession(session).some((id) => !live.holdingChecks.has(checkKey(node, id)));
		if (losses.replacedNodes.has(node) || (live.nodes.has(node) && hasLostCheck))
			losses.sessions.set(session.id, session.behavior);
		if (isPauseDue()) yield;
	}
	return losses;
}

/** Returns what remains of one of the snapshot's records. */
function keep(
	record: SnapshotRecord,
	live: LiveCatalog,
	{ replacedNodes, sessions }: Losses,
): SnapshotRecord | undefined {
	const { kind, value } = record;
	if (kind === "node" || kind === "service" || kind === "check" || kind === "node-indexes") {
		const node = foldCase(value.node);
		return live.nodes.has(node) || replacedNodes.has(node) ? undefined : record;
	}

	if (kind === "service-index") return undefined;
	if (kind === "coordinate") return replacedNodes.has(foldCase(value.node)) ? undefined : record;
	if (kind === "session") return sessions.has(value.id) ? undefined : record;
	if (kind === "query") return sessions.has(value.session) ? undefined : record;
	if (kind !== "kv" || !sessions.has(value.session ?? "")) return record;

	const { session = "", ...released } = value;
	return sessions.get(session) === "release" ? { kind, value: released } : undefined;
}

function checkKey(node: string, checkId: string): string {
	return JSON.stringify([node, foldCase(checkId)]);
}
