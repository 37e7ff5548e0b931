import { unlink } from "node:fs/promises";
import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import type { AclEndpoints, AclToken } from "../../endpoints/index.ts";
import { globalManagement } from "../../security/policy/index.ts";
import type { AclTokenContent } from "../../state/index.ts";
import { loginProofPath, loginTokenDescription } from "../identity/index.ts";
import type { EnrolledAgent, EnrollingServer } from "./dependencies.ts";
import { managementTokenInput } from "./found-cluster.ts";

const replicationMsMax = 10_000;
const pollMs = 50;

/**
 * Implements `disco login -server`: returns the secret of this server's own management token, creating the token on the
 * first call. `proof` identifies a file that the caller has written to the data directory. That is sufficient
 * authentication, because a server stores the secrets of all tokens there anyway. Fails with `PERMISSION_DENIED`.
 */
export async function serverLogin(
	proof: string,
	{ config, clock, logger }: EnrolledAgent,
	server: EnrollingServer | undefined,
): Promise<string> {
	const acl = server?.endpoints.acl;
	if (server === undefined || acl === undefined || config.dataDir === "")
		throw deniedError("this agent is not a server of a secure cluster");

	await unlink(loginProofPath(config.dataDir, proof)).catch((error: unknown) => {
		throw errorCode(error) === "ENOENT" ? deniedError("the proof is not in this server's data directory") : error;
	});

	// Authorize the following requests with an existing management token. The leader can then check them like any other
	// request, even if it runs an older release.
	const localTokens = () => server.engine.store.acl.tokens;
	const existingToken = await waitForToken(() => localTokens().list().value.find(isPermanentManagementToken), clock);
	if (existingToken === undefined) throw deniedError("this server has no management token; see disco acl bootstrap -h");

	const token = await findOrCreateToken(acl, loginTokenDescription(config.nodeName), existingToken.secretId);
	logger.warn("issued a management token to disco login", { accessor: token.accessorId });

	await waitForToken(() => localTokens().get(token.accessorId).value, clock);
	return token.secretId;
}

/**
 * Finds or creates the login token. It searches on the leader, because this server's state may be incomplete after a
 * restart.
 */
async function findOrCreateToken(acl: AclEndpoints, description: string, managementSecret: string): Promise<AclToken> {
	const options = { datacenter: "", token: managementSecret };
	const filter = { policy: globalManagement.id, includeGlobal: true };
	const { value: managementTokens } = await acl.tokens(filter, {
		...options,
		consistency: "consistent",
		minIndex: 0,
		maxWaitMs: 0,
	});

	const existing = managementTokens.find((token) => token.description === description);
	const isNew = true;
	return existing ?? acl.setToken({ ...managementTokenInput, description, secretId: "" }, isNew, options);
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

function deniedError(reason: string): DiscoError {
	return new DiscoError("PERMISSION_DENIED", `Permission denied: ${reason}`);
}
