import type { Disk, Random } from "../../lib/env/index.ts";
import type { Server } from "./core/index.ts";
import { raftFormat, readLogLayout } from "./log-directory.ts";
import { newestConfiguration, RaftStore } from "./raft-store.ts";

/**
 * Returns the servers in the newest cluster configuration of the log in `dir`. A server that has lost its ID uses the
 * list to find it again. Returns an empty list if the directory has no Raft log. The log must not be open elsewhere.
 * Fails like `RaftStore.open`.
 */
export async function readStoredServers(options: {
	readonly disk: Disk;
	readonly dir: string;
	readonly random: Random;
	/** Called when a damaged file was replaced. The text names the file. */
	readonly onRepaired: (text: string) => void;
}): Promise<readonly Server[]> {
	if ((await readLogLayout(options.disk, options.dir)) !== raftFormat) return [];
	const { store, restored, snapshot } = await RaftStore.open(options);
	await store.close();
	return newestConfiguration(snapshot?.head, restored.entries)?.servers ?? [];
}
