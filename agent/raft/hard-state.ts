import type { Disk } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { decodeChecked, encodeChecked } from "./checked-json.ts";
import type { HardState, Server } from "./core/index.ts";

/**
 * The file that stores Raft's "hard state": the term and the vote (Raft figure 2). It has two lines, the JSON and its
 * CRC-32, and is replaced atomically. A server that has lost the file could vote twice in one term, so in a
 * multi-server cluster it must not start without it (see `replaceLostHardState`).
 */
const fileName = "vote";

export interface StoredHardState extends HardState {
	/**
	 * The first index of the newest log segment, or 0 if there were no segments. It is recorded here so that the next
	 * startup can detect that the segment's file was deleted. Undefined if an older version wrote the file.
	 */
	readonly newestSegment?: number | undefined;
}

export async function writeHardState(
	disk: Disk,
	dir: string,
	{ term, votedFor, newestSegment, isCatchingUp, isRecovering }: StoredHardState,
): Promise<void> {
	const content = encodeChecked({ term, votedFor: votedFor ?? "", newestSegment, isCatchingUp, isRecovering });
	await disk.writeAtomic(`${dir}/${fileName}`, content);
}

/** Reads the term and the vote. Returns undefined if the file is missing or damaged. */
export async function readHardState(disk: Disk, dir: string): Promise<StoredHardState | undefined> {
	const bytes = await disk.read(`${dir}/${fileName}`);
	const stored = decodeChecked(bytes) as (StoredHardState & { readonly votedFor: string }) | undefined;
	if (stored === undefined) return undefined;

	return { ...stored, votedFor: stored.votedFor === "" ? undefined : stored.votedFor };
}

/**
 * The number of terms to skip when the file is lost. It is more than a server could have started since it stored its
 * last entry, so the resulting term has never been used.
 */
const termsSkipped = 1_000;

/**
 * Returns the term and the vote to use when their file is lost. The only server in a cluster cannot have voted for
 * anyone else, so it continues with a term that it has never used. With several servers, this throws `LOG_CORRUPT`,
 * because voting twice in one term could produce two leaders.
 */
export function replaceLostHardState(
	dir: string,
	{ servers, lastTerm }: { readonly servers: readonly Server[]; readonly lastTerm: number },
): HardState {
	if (servers.length === 1) return { term: lastTerm + termsSkipped, votedFor: undefined };

	throw new DiscoError(
		"LOG_CORRUPT",
		`${dir}/${fileName} is missing or damaged, so this server could vote twice. If the other servers have a leader: ` +
			"1. On another server, remove this server from the cluster with: disco operator raft remove-peer -id=ID. 2. Move this server's data directory aside. 3. Restart this server, which then copies the state from the others",
	);
}
