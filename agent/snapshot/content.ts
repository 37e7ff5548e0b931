import { inSlices } from "../../lib/async/in-slices.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { decodeSnapshotRecords } from "../fsm/index.ts";
import type { SnapshotRecord } from "../state/index.ts";
import { decodeArchive } from "./archive.ts";
import { convertConsulState, isConsulState } from "./consul/consul-state.ts";

/** The records of a snapshot that was saved with `disco snapshot save` or by Consul. */
export interface SnapshotContent {
	readonly records: readonly SnapshotRecord[];
	/** Highest index in the records. */
	readonly newestIndex: number;
	/** The text of a server's identity file, which only a backup archive has. */
	readonly identity?: string;
}

/**
 * Reads the records from an archive in disco's or Consul's format. Fails with `SNAPSHOT_INVALID` or
 * `SNAPSHOT_TOO_LARGE`.
 */
export async function readSnapshotContent(archive: AsyncIterable<Uint8Array>): Promise<SnapshotContent> {
	const { meta, state, identity } = await decodeArchive(archive);
	const newestIndex = meta.Index;
	const secrets = identity && { identity: new TextDecoder().decode(identity) };
	if (!isConsulState(state)) return { records: [...decodeSnapshotRecords(state)], newestIndex, ...secrets };

	const records: SnapshotRecord[] = [];
	await inSlices(
		convertConsulState(state, new Map(), (record) => records.push(record)),
		nodeClock,
	);
	return { records, newestIndex };
}
