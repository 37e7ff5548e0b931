import { join } from "node:path";
import { includesStage } from "../../lib/api/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import type { RuntimeConfig } from "../config/index.ts";

/**
 * This file is next to `raft/`. It has lines with the ID of the server whose log is there, its datacenter, and `secure` if
 * it belongs to a cluster of `disco cluster init`. Older versions wrote only the ID.
 */
const fileName = "raft-id";

/**
 * Fails with `LOG_MISSING` if this server has had a log that is gone. It would otherwise silently begin a new cluster, or vote a second
 * time in a term, which could lead to two leaders. Fails with `DATACENTER_CHANGED` if the log is of another datacenter, because the other agents would not
 * find this server any more, and with `IDENTITY_MISSING` if a secure cluster's data would be served without access control. `begun` remembers that
 * the server has a log.
 */
export async function requireLog(
	dataDir: string,
	server: Pick<RuntimeConfig, "datacenter" | "identity"> & { readonly nodeId: string },
): Promise<{ readonly begun: () => Promise<void> }> {
	const { nodeId, datacenter, identity } = server;
	const isSecure =
		identity !== undefined && (identity.stage === undefined || includesStage(identity.stage, "enforced"));
	const file = join(dataDir, fileName);
	const dir = join(dataDir, "raft");
	const present = `${nodeId}\n${datacenter}\n${isSecure ? "secure\n" : ""}`;
	const text = new TextDecoder().decode(await nodeDisk.read(file));
	const [known, knownDatacenter = "", protection = ""] = text.trim().split("\n");
	if (protection === "secure" && identity === undefined)
		throw new DiscoError(
			"IDENTITY_MISSING",
			`${join(dataDir, "cluster", "identity.json")} is missing, but this server belongs to a secure cluster. Without the file, everybody could read and change its data. ` +
				"Bring the file back. If it is lost: in a cluster, run disco cluster remove NODE on another server, and join again with an empty data directory; " +
				`to start a single server without protection, remove ${file}`,
		);
	if (known === nodeId && knownDatacenter !== "" && knownDatacenter !== datacenter)
		throw new DiscoError(
			"DATACENTER_CHANGED",
			`${dir} has the data of datacenter ${knownDatacenter}, but this server is configured for ${datacenter}. Start it with -datacenter=${knownDatacenter}, or with an empty data directory. To rename the datacenter and keep its data, remove ${file} first`,
		);
	if (known === nodeId && (await nodeDisk.list(dir)).length === 0)
		throw new DiscoError(
			"LOG_MISSING",
			`${dir} is missing or empty, but this server has had its log there. If it was moved, or its disk is not mounted, bring it back. If the data is lost: ` +
				"in a cluster, remove this server on another one (disco operator raft remove-peer) and start it with an empty data directory; " +
				`to start a single server with an empty state, remove ${file}`,
		);
	return {
		async begun() {
			if (text !== present) await nodeDisk.writeAtomic(file, new TextEncoder().encode(present));
		},
	};
}
