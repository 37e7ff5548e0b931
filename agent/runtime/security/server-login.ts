import { unlink } from "node:fs/promises";
import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import { globalManagement } from "../../acl/index.ts";
import { loginProofPath } from "../../identity/index.ts";
import type { AclTokenContent } from "../../state/index.ts";
import type { AgentContext } from "../agent-context.ts";
import type { RunningServer } from "../server.ts";
import { managementInput } from "./found-cluster.ts";

const replicationMsMax = 10_000;
const pollMs = 50;

/**
 * Returns this server's own management token, and creates it at the first call. Access to the data directory is enough, because a server stores
 * the secrets of all tokens there. Error: `PERMISSION_DENIED`.
 */
export async function serverLogin(
	proof: string,
	{ config, clock, logger }: AgentContext,
	server: RunningServer | undefined,
): Promise<string> {
	const acl = server?.endpoints.acl;
	if (server === undefined || acl === undefined || config.dataFolder === "")
		throw denied("this agent is not a server of a secure cluster");
	await unlink(loginProofPath(config.dataFolder, proof)).catch((error: unknown) => {
		throw errorCode(error) === "ENOENT" ? denied("the proof is not in this server's data directory") : error;
	});

	const description = `Management token of server ${config.nodeName}`;
	const managers = () => server.engine.store.acl.tokens.list().value.filter(isLastingManager);
	const ownToken = () => managers().find((token) => token.description === description);
	const known = ownToken();
	if (known !== undefined) return known.secretId;

	// The leader checks this request like any other, so it may run an older release.
	const sponsor = await replicated(() => managers()[0], clock);
	if (sponsor === undefined) throw denied("this server knows no management token; see disco acl bootstrap -h");
	const input = { ...managementInput, description, secretId: "" };
	const created = await acl.setToken(input, true, { datacenter: "", token: sponsor.secretId });
	logger.warn("created a management token for disco login", { accessor: created.accessorId });

	await replicated(ownToken, clock);
	return created.secretId;
}

function isLastingManager({ policies, local, expiresMs }: AclTokenContent): boolean {
	return policies.includes(globalManagement.id) && !local && expiresMs === undefined;
}

/** Waits until a token has reached this server, which may be a follower that has just joined. */
async function replicated(find: () => AclTokenContent | undefined, clock: Clock): Promise<AclTokenContent | undefined> {
	const endMs = clock.monotonicMs() + replicationMsMax;
	while (find() === undefined && clock.monotonicMs() < endMs) await pause(pollMs, clock);
	return find();
}

function denied(reason: string): DiscoError {
	return new DiscoError("PERMISSION_DENIED", `Permission denied: ${reason}`);
}
