import { join } from "node:path";
import type { Disk } from "../../../lib/env/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import { readRecordedMembers } from "../index.ts";

// A lone server opens its server port and its gossip ports on loopback only. It still advertises the machine's address,
// because that is also the address of every service that has none of its own.

/** The address on which a lone server listens. */
export const loneServerHost = "127.0.0.1";

/** Says why a lone server neither joins other agents nor accepts them. */
export const loneServerText =
	"this server listens for other agents only on loopback, because it bootstraps alone and names no address; to form a cluster, restart it with -bind=ADDRESS";

/**
 * Returns whether neither the configuration nor the data of a server knows of another agent. An agent that has failed
 * or left counts too, because clients leave when they are stopped for an upgrade, and must be able to return.
 */
export async function isLoneServer(
	{ isConfiguredAlone, dataDir, nodeName, datacenter, advertiseAddress, ports }: RuntimeConfig,
	{ raftServerCount, disk }: { readonly raftServerCount: number; readonly disk: Pick<Disk, "read"> },
): Promise<boolean> {
	if (!isConfiguredAlone || raftServerCount > 1) return false;

	// This server's own entry may have an earlier name or an earlier address.
	const hasOthers = async (file: string, ownName: string, ownPort: number) =>
		(await readRecordedMembers(disk, join(dataDir, "serf", file))).some(
			({ name, address }) => name !== ownName && !(address.host === advertiseAddress && address.port === ownPort),
		);
	return !(
		(await hasOthers("local.snapshot", nodeName, ports.serfLan)) ||
		(await hasOthers("remote.snapshot", `${nodeName}.${datacenter}`, ports.serfWan))
	);
}
