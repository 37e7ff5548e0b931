import { inSlices } from "../../../lib/async/in-slices.ts";
import { collectInSteps } from "../../../lib/async/steps.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { decodeSnapshotRecords, type StoredKind } from "../../fsm/index.ts";
import { decodeArchive, encodeArchive } from "../archive.ts";
import { writeConsulState } from "./write-consul-state.ts";

/** A snapshot that Consul can restore. */
export interface ConsulArchive {
	readonly archive: AsyncIterable<Uint8Array>;
	/** The kinds of records that were omitted because Consul does not support them, with their counts. */
	readonly leftOut: ReadonlyMap<string, number>;
}

/**
 * Converts a disco snapshot to a Consul snapshot. Set `beforeJoin` if it will be restored before the client agents have
 * joined the Consul cluster, so that Consul does not remove their nodes (see `writeConsulState`). Fails with
 * `SNAPSHOT_INVALID` or `SNAPSHOT_TOO_LARGE`.
 */
export async function convertToConsulArchive(
	archive: AsyncIterable<Uint8Array>,
	{ nowMs, beforeJoin }: { readonly nowMs: number; readonly beforeJoin: boolean },
): Promise<ConsulArchive> {
	const { meta, state } = await decodeArchive(archive);
	const leftOut = new Map<StoredKind, number>();
	const converted = writeConsulState(decodeSnapshotRecords(state), meta.Index, leftOut, { beforeJoin });
	const pieces = await inSlices(collectInSteps(converted), nodeClock);
	return { archive: encodeArchive({ index: meta.Index, term: meta.Term, nowMs }, pieces), leftOut };
}
