import { DiscoError } from "../../../../lib/errors.ts";
import type { EnrollmentEndpoints } from "../../../endpoints/index.ts";
import {
	askToJoin,
	decodeJoinToken,
	forgetNewAgent,
	joinedIdentity,
	loadOrCreateNewAgent,
	writeIdentity,
} from "../../../security/identity/index.ts";
import type { ActiveConfig } from "../../active-config.ts";
import type { LanPool } from "../../pool/index.ts";

const readOptions = { datacenter: "", token: "" };

/**
 * Gives this agent an identity in its own cluster while that cluster is being secured. The agent starts using the
 * identity immediately. Fails with `JOIN_TOKEN_INVALID`, `JOIN_FAILED` or `JOIN_REFUSED`.
 */
export async function joinCluster(
	encodedToken: string,
	parts: {
		readonly active: ActiveConfig;
		readonly nodeId: string;
		readonly enrollment: EnrollmentEndpoints | undefined;
		readonly pool: Pick<LanPool, "rejoin"> | undefined;
	},
): Promise<void> {
	const { active, nodeId, enrollment, pool } = parts;
	const { config } = active.current();
	const { dataDir, nodeName: node, server } = config;
	if (dataDir === "") throw refused("it has no data directory");

	const token = decodeJoinToken(encodedToken);
	const kind = server ? "server" : "client";
	if (token.kind !== kind)
		throw refused(`it is a ${kind}; create a token for it with disco cluster token create ${kind}`);

	// The token must belong to this cluster; otherwise the agent would trust foreign servers.
	const known = await enrollment?.stage(readOptions);
	if (known?.authorityIds.includes(Buffer.from(token.authorityHash).toString("hex")) !== true)
		throw refused("the token is for a different cluster");

	// A server that was killed while creating a CA has an identity from that CA, although the cluster may since have
	// created a different one.
	const listed = known.agents.find((each) => each.node === node);
	const isAdmitted = listed === undefined || listed.lacks === "" || listed.isMoving;
	if (config.identity !== undefined && isAdmitted) throw refused("it has already joined");

	const agent = await loadOrCreateNewAgent(dataDir, nodeId);
	const identity = joinedIdentity(node, agent, await askToJoin(token, { node, ...agent }));
	await writeIdentity(dataDir, identity);
	await forgetNewAgent(dataDir);

	await active.reload();
	if (config.identity !== undefined) await pool?.rejoin(identity.gossipKey, identity.join);
}

function refused(why: string): DiscoError {
	return new DiscoError("JOIN_REFUSED", `the local agent cannot join: ${why}`);
}
