import type { SnapshotRecord } from "../../state/index.ts";

/**
 * Since Consul 1.13, the names of the local cluster's rows have this prefix, to distinguish them from those of peers.
 */
const localPeerPrefix = "peer.~:";

/**
 * Collects Consul's index rows, which hold the index of the last change to each table, node and service, and converts
 * them to disco's index records.
 *
 * No index may be lower after the conversion, because a client that is blocking on an index from the old cluster could
 * then miss the next change. If the row for a node, a catalog table or an ACL table is missing, the snapshot's last
 * index is used, since no row can be higher.
 */
export class IndexRows {
	readonly #lastIndex: number;
	readonly #rows = new Map<string, number>();
	readonly #nodes = new Set<string>();
	#hasAcls = false;

	constructor(lastIndex: number) {
		this.#lastIndex = lastIndex;
	}

	add({ Key: key, Value: index }: { readonly Key: string; readonly Value: number }): void {
		const name = (key.startsWith(localPeerPrefix) ? key.slice(localPeerPrefix.length) : key).toLowerCase();
		this.#rows.set(name, Math.max(index, this.#rows.get(name) ?? 0));
	}

	/** Tracks which nodes exist and whether ACLs are in use, because both need index records of their own. */
	track(record: SnapshotRecord): void {
		if (record.kind === "node") this.#nodes.add(record.value.node.toLowerCase());
		if (record.kind.startsWith("acl-")) this.#hasAcls = true;
	}

	/** Returns the indexes as records of disco's state. */
	*records(): Generator<SnapshotRecord> {
		const rowIndex = (name: string) => this.#rows.get(name) ?? this.#lastIndex;
		const checks = rowIndex("checks");
		const catalog = { nodes: rowIndex("nodes"), services: rowIndex("services"), checks, namedChecks: checks };

		yield {
			kind: "indexes",
			value: {
				catalog: { ...catalog, extinction: this.#rows.get("service_last_extinction") ?? 0 },
				kv: Math.max(this.#rows.get("kvs") ?? 0, this.#rows.get("tombstones") ?? 0),
				sessions: this.#rows.get("sessions") ?? 0,
				tombstoneFloor: 0,
				queries: this.#rows.get("prepared-queries") ?? 0,
				coordinates: this.#rows.get("coordinates") ?? 0,
			},
		};

		for (const node of this.#nodes) {
			yield { kind: "node-indexes", value: { node, services: rowIndex(`node.${node}`), checks } };
		}

		for (const [name, index] of this.#rows) {
			if (!name.startsWith("service.")) continue;
			yield { kind: "service-index", value: { service: name.slice("service.".length), index } };
		}

		if (!this.#hasAcls) return;
		const value = {
			policies: rowIndex("acl-policies"),
			roles: rowIndex("acl-roles"),
			tokens: rowIndex("acl-tokens"),
			authMethods: rowIndex("acl-auth-methods"),
			bindingRules: rowIndex("acl-binding-rules"),
			bootstrap: this.#rows.get("acl-token-bootstrap") ?? 0,
		};
		yield { kind: "acl-indexes", value };
	}
}

/** Converts disco's index records to Consul's index rows. */
export function* toIndexRows(
	records: readonly SnapshotRecord[],
	nodes: ReadonlyMap<string, { readonly node: string }>,
): Generator<readonly [key: string, index: number]> {
	for (const record of records) {
		// Skip rows with index 0. It means that nothing has changed yet, and Consul stores no row in that case.
		for (const row of rowsForRecord(record, nodes)) if (row[1] > 0) yield row;
	}
}

function rowsForRecord(
	record: SnapshotRecord,
	nodes: ReadonlyMap<string, { readonly node: string }>,
): readonly (readonly [string, number])[] {
	if (record.kind === "service-index")
		return withAndWithoutPeerPrefix(`service.${record.value.service}`, record.value.index);
	if (record.kind === "node-indexes") {
		const { node, services, checks } = record.value;
		return withAndWithoutPeerPrefix(`node.${nodes.get(node)?.node ?? node}`, Math.max(services, checks));
	}

	if (record.kind === "acl-indexes") {
		const { policies, roles, tokens, authMethods, bindingRules, bootstrap } = record.value;
		return [
			["acl-policies", policies],
			["acl-roles", roles],
			["acl-tokens", tokens],
			["acl-auth-methods", authMethods],
			["acl-binding-rules", bindingRules],
			["acl-token-bootstrap", bootstrap],
		];
	}

	// Records that carry a part of the timeline only repeat the first `indexes` record, so they add no rows.
	if (record.kind !== "indexes" || record.value.timeline !== undefined) return [];

	const { catalog, kv, sessions, queries, coordinates } = record.value;
	const tables = [
		["nodes", catalog.nodes],
		["services", catalog.services],
		["checks", Math.max(catalog.checks, catalog.namedChecks)],
	] as const;
	return [
		...tables.flatMap(([name, index]) => withAndWithoutPeerPrefix(name, index)),
		...withAndWithoutPeerPrefix("service_last_extinction", catalog.extinction),
		["kvs", kv],
		["tombstones", kv],
		["sessions", sessions],
		["prepared-queries", queries],
		["coordinates", coordinates],
	];
}

/**
 * Returns a row under two names, because Consul reads the plain name before version 1.13 and the prefixed name since.
 */
function withAndWithoutPeerPrefix(name: string, index: number): readonly (readonly [string, number])[] {
	return [
		[name, index],
		[localPeerPrefix + name, index],
	];
}
