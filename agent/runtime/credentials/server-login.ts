import { unlink } from "node:fs/promises";
import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import type { AclEndpoints, AclToken } from "../../endpoints/index.ts";
import { loginProofPath, loginTokenDescription } from "../../security/identity/index.ts";
import { globalManagement } from "../../security/policy/index.ts";
import type { AclTokenContent } from "../../state/index.ts";
import type { AgentContext } from "../agent-context.ts";
import type { RunningServer } from "../server.ts";
import { managementTokenInput } from "./found-cluster.ts";

const replicationMsMax = 10_000;
const pollMs = 50;

/**
 * Returns this server's own management token, creating it on the first call. Access to the data directory is sufficient
 * proof, because a server stores the secrets of all tokens there. Fails with `PERMISSION_DENIED`.
 */
export async function serverLogin(
	proof: string,
	{ config, clock, logger }: AgentContext,
	server: RunningServer | undefined,
): Promise<string> {
	const acl = server?.endpoints.acl;
	if (server === undefined || acl === undefined || config.dataDir === "")
		throw denied("this agent is not a server of a secure cluster");

	await unlink(loginProofPath(config.dataDir, proof)).catch((error: unknown) => {
		throw errorCode(error) === "ENOENT" ? denied("the proof is not in this server's data directory") : error;
	});

	// Act with an existing token, so that the leader can check the following requests like any others, even if it runs an
	// older release.
	const localTokens = () => server.engine.store.acl.tokens;
	const sponsor = await waitForToken(() => localTokens().list().value.find(isPermanentManagementToken), clock);
	if (sponsor === undefined) throw denied("this server has no management token; see disco acl bootstrap -h");

	const token = await findOrCreateToken(acl, loginTokenDescription(config.nodeName), sponsor.secretId);
	logger.warn("issued a management token to disco login", { accessor: token.accessorId });

	await waitForToken(() => localTokens().get(token.accessorId).value, clock);
	return token.secretId;
}

/** Finds or creates the token on the leader, because this server's state is incomplete after a restart. */
async function findOrCreateToken(acl: AclEndpoints, description: string, sponsor: string): Promise<AclToken> {
	const options = { datacenter: "", token: sponsor };
	const filter = { policy: globalManagement.id, includeGlobal: true };
	const { value: managers } = await acl.tokens(filter, {
		...options,
		consistency: "consistent",
		minIndex: 0,
		maxWaitMs: 0,
	});

	const known = managers.find((token) => token.description === description);
	return known ?? acl.setToken({ ...managementTokenInput, description, secretId: "" }, true, options);
}

function isPermanentManagementToken({ policies, local, expiresMs }: AclTokenContent): boolean {
	return policies.includes(globalManagement.id) && !local && expiresMs === undefined;
}

/** Waits until a token has reached this server, which may be a follower that has just joined. */
async function waitForToken(
	find: () => AclTokenContent | undefined,
	clock: Clock,
): Promise<AclTokenContent | undefined> {
	const endMs = clock.monotonicMs() + replicationMsMax;
	while (find() === undefined && clock.monotonicMs() < endMs) await pause(pollMs, clock);
	return find();
}

function denied(reason: string): DiscoError {
	return new DiscoError("PERMISSION_DENIED", `Permission denied: ${reason}`);
}
