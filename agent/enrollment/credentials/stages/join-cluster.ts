import { DiscoError } from "../../../../lib/errors.ts";
import type { EnrollmentEndpoints } from "../../../endpoints/index.ts";
import type { LanPool } from "../../../gossip/pool/index.ts";
import {
	decodeJoinToken,
	forgetNewAgent,
	joinedIdentity,
	loadOrCreateNewAgent,
	requestJoin,
	writeIdentity,
} from "../../identity/index.ts";
import type { ReloadableConfig } from "../dependencies.ts";

const readOptions = { datacenter: "", token: "" };

/**
 * Gives a running agent its certificate and tokens (its identity) while the cluster that it belongs to is being
 * secured. The agent starts using the identity immediately. Fails with `JOIN_TOKEN_INVALID`, `JOIN_FAILED` or
 * `JOIN_REFUSED`.
 */
export async function joinCluster(
	encodedToken: string,
	parts: {
		readonly active: ReloadableConfig;
		readonly nodeId: string;
		readonly enrollment: EnrollmentEndpoints | undefined;
		readonly pool: Pick<LanPool, "rejoin"> | undefined;
	},
): Promise<void> {
	const { active, nodeId, enrollment, pool } = parts;
	const { config } = active.current();
	const { dataDir, nodeName: node, server } = config;
	if (dataDir === "") throw joinError("it has no data directory");

	const token = decodeJoinToken(encodedToken);
	const kind = server ? "server" : "client";
	if (token.kind !== kind)
		throw joinError(
			`it is a ${kind}, but the token is not for a ${kind}; to create a ${kind} token, run: disco cluster token create ${kind}`,
		);

	// The token must belong to this cluster; otherwise the agent would trust foreign servers.
	const stageReport = await enrollment?.stage(readOptions);
	const tokenCaId = Buffer.from(token.authorityHash).toString("hex");
	if (stageReport?.authorityIds.includes(tokenCaId) !== true) throw joinError("the token is for a different cluster");

	// An agent that has an identity may join again only if the leader lists it as stuck. This happens to a server that
	// was killed while creating a CA: its identity is from that CA, but the cluster may since have created another one.
	const listed = stageReport.agents.find((each) => each.node === node);
	const isStuck = listed !== undefined && listed.lacks !== "" && !listed.isMoving;
	if (config.identity !== undefined && !isStuck) throw joinError("it has already joined");

	const agent = await loadOrCreateNewAgent(dataDir, nodeId);
	const identity = joinedIdentity(node, agent, await requestJoin(token, { node, ...agent }));
	await writeIdentity(dataDir, identity);
	await forgetNewAgent(dataDir);

	await active.reload();
	// The previous identity had a different gossip key.
	if (config.identity !== undefined) await pool?.rejoin(identity.gossipKey, identity.join);
}

function joinError(why: string): DiscoError {
	return new DiscoError("JOIN_REFUSED", `the local agent cannot join: ${why}`);
}
