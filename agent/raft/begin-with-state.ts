import type { Disk, Random } from "../../lib/env/index.ts";
import type { Server } from "./core/index.ts";
import { RaftStore } from "./raft-store.ts";

/** The snapshot takes the place of the new log's first entry, in the first term. */
const firstPosition = { index: 1, term: 1 };

/**
 * Creates the log of a new cluster that starts from an existing state. `dir` must not exist. `newestIndex` is the
 * highest index in that state; later writes get higher indexes.
 */
export async function beginWithState(
	options: { readonly disk: Disk; readonly dir: string; readonly random: Random },
	{
		server,
		pieces,
		newestIndex,
	}: { readonly server: Server; readonly pieces: Iterable<Uint8Array>; readonly newestIndex: number },
): Promise<void> {
	const { store } = await RaftStore.open(options);
	try {
		await store.saveHardState({ term: firstPosition.term, votedFor: undefined });
		const configuration = { servers: [server] };
		const head = { ...firstPosition, configuration, configurationIndex: firstPosition.index, indexOffset: newestIndex };
		await store.recoverSnapshot(head, pieces);
	} finally {
		await store.close();
	}
}
