import { join } from "node:path";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import type { Peer } from "../raft/index.ts";

/** Returns the path of the file that marks a given-up server. It contains the address of the server that said so. */
function markerPath(dataDir: string): string {
	return join(dataDir, "raft", "given-up");
}

function explain(dataDir: string, address: string): string {
	return (
		`the cluster was recovered without this server, and continues on ${address}; this server stays off, because its data would form a second cluster. ` +
		`To use this machine again, move ${dataDir} aside, and add the machine as a new server. ` +
		`If the recovery was a mistake, stop the recovered servers, remove ${markerPath(dataDir)}, and follow "Undo a recovery" in docs/reference/recovery.md`
	);
}

/** Fails with `SERVER_GIVEN_UP` if this server has learned that the cluster was recovered without it. */
export async function requireNotGivenUp(dataDir: string): Promise<void> {
	const marker = await nodeDisk.read(markerPath(dataDir));
	if (marker === undefined) return;
	throw new DiscoError("SERVER_GIVEN_UP", explain(dataDir, new TextDecoder().decode(marker).trim()));
}

/** Logs that the cluster was recovered without this server, and keeps the server from starting again. Never fails. */
export async function recordGivenUp(dataDir: string, { address }: Peer, logger: Logger): Promise<void> {
	logger.error(explain(dataDir, address));
	try {
		await nodeDisk.writeAtomic(markerPath(dataDir), new TextEncoder().encode(`${address}\n`));
	} catch (error) {
		logger.error("failed to record that this server was given up; do not start it again", {
			error: errorMessage(error),
		});
	}
}
