import { join } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import { includesStage } from "../../protocol/api/index.ts";
import type { RuntimeConfig } from "../config/index.ts";

/**
 * This file is stored next to `raft/`. Its lines are the ID of the server that owns the log, its datacenter, and
 * `secure` if the cluster was created with `disco cluster init`. Older versions wrote only the ID.
 */
const fileName = "raft-id";

/**
 * Checks that the data directory is consistent with this server's last run. Once the server has created its Raft log,
 * call the returned `recordLogCreated`, so that later runs can detect the log's loss. The check fails with:
 *
 * - `LOG_MISSING` if the server's log is gone. The server would otherwise silently start a new cluster, or vote twice
 *   in one term, which could lead to two leaders.
 * - `DATACENTER_CHANGED` if the log belongs to another datacenter, because the other agents would no longer find this
 *   server.
 * - `IDENTITY_MISSING` if a secure cluster's data would be served without access control.
 */
export async function requireLog(
	dataDir: string,
	server: Pick<RuntimeConfig, "datacenter" | "identity"> & { readonly nodeId: string },
): Promise<{ readonly recordLogCreated: () => Promise<void> }> {
	const { nodeId, datacenter, identity } = server;
	// A cluster that was secure from the start has no stage. One that is secured in stages counts once ACLs are enforced.
	const isSecure =
		identity !== undefined && (identity.stage === undefined || includesStage(identity.stage, "enforced"));
	const file = join(dataDir, fileName);
	const dir = join(dataDir, "raft");
	const expectedText = `${nodeId}\n${datacenter}\n${isSecure ? "secure\n" : ""}`;

	const text = new TextDecoder().decode(await nodeDisk.read(file));
	const [storedNodeId, storedDatacenter = "", protection = ""] = text.trim().split("\n");

	if (protection === "secure" && identity === undefined)
		throw new DiscoError(
			"IDENTITY_MISSING",
			`${join(dataDir, "cluster", "identity.json")} is missing, but this server belongs to a secure cluster. Without the file, anyone could read and change the server's data. ` +
				"Restore the file. If the file is lost and the cluster has other servers, run disco cluster remove NODE on another server, then join this server again with an empty data directory. " +
				`To start a single server without protection, remove ${file}`,
		);

	if (storedNodeId === nodeId && storedDatacenter !== "" && storedDatacenter !== datacenter)
		throw new DiscoError(
			"DATACENTER_CHANGED",
			`${dir} contains the data of datacenter ${storedDatacenter}, but this server is configured for ${datacenter}. Start the server with -datacenter=${storedDatacenter}, or with an empty data directory. To rename the datacenter and keep its data, remove ${file} first`,
		);

	if (storedNodeId === nodeId && (await nodeDisk.list(dir)).length === 0)
		throw new DiscoError(
			"LOG_MISSING",
			`${dir} is missing or empty, but this server previously stored its Raft log there. If the directory was moved, move it back. If its disk is not mounted, mount the disk. ` +
				"If the data is lost and the cluster has other servers, remove this server by running disco operator raft remove-peer on another server, then start this server with an empty data directory. " +
				`To start a single server with an empty state, remove ${file}`,
		);

	return {
		async recordLogCreated() {
			if (text !== expectedText) await nodeDisk.writeAtomic(file, new TextEncoder().encode(expectedText));
		},
	};
}
