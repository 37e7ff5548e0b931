import { timingSafeEqual } from "node:crypto";
import { describeDuration } from "../../../lib/duration.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import { isIdentityName } from "../../security/policy/index.ts";
import type { AdmissionRecord, EnrollmentTable, JoinTokenRecord } from "../../state/index.ts";
import {
	type BoundJoinRequest,
	caId,
	clockHint,
	hasValidSignature,
	invalidNodeNameMessage,
} from "../identity/index.ts";
import { replicationTemplate } from "./datacenter.ts";
import { hashJoinSecret } from "./join-tokens.ts";

/**
 * A node ID must be a UUID, because it is embedded in the agent's certificate as a `urn:uuid:` URI, by which servers
 * recognize removed agents.
 */
const nodeIdPattern = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

/**
 * Checks whether an agent may join or renew its certificate. Returns the join token that the request uses up, or
 * undefined if the agent was admitted before. Fails with `JOIN_REFUSED`.
 */
export async function authorizeJoin(
	applicant: BoundJoinRequest,
	{ table, acl, nowMs }: { readonly table: EnrollmentTable; readonly acl: AclEndpoints; readonly nowMs: number },
): Promise<JoinTokenRecord | undefined> {
	const { nodeId, node, publicKey } = applicant;
	// The server that the agent connected to has already verified the signature. Verify it again, because any agent could
	// call this method directly over RPC.
	if (!hasValidSignature(applicant)) throw joinRefusedError("the request was not signed for this connection");

	const admission = table.admission(nodeId);
	// A known agent must present the key that it was admitted with. The exception is a datacenter that renews its CA,
	// which creates a new key each time; its token has every permission anyway.
	const isKeyAccepted =
		admission?.keyHash === hashPublicKey(publicKey) ||
		(admission?.kind === "datacenter" && applicant.agentToken !== "");
	const isSameAgent = admission !== undefined && !admission.isRemoved && isKeyAccepted;

	// A renewal is authenticated with the agent's own ACL token.
	if (applicant.agentToken !== "") {
		const ownsToken = await isTokenIssuedTo(applicant.agentToken, admission, acl);
		if (!isSameAgent || admission.node !== node || !ownsToken)
			throw joinRefusedError(
				"this agent was removed from the cluster; to add it again, join with a new token and an empty data directory",
			);
		return undefined;
	}

	// Any other request needs a valid join token.
	const token = requireValidJoinToken(applicant, table, nowMs);
	requireValidNodeIdAndName(applicant, token, table);

	if (admission !== undefined && !isSameAgent)
		throw joinRefusedError(
			`another agent has or had the node ID ${nodeId}; start with an empty data directory and without -node-id`,
		);
	if (table.isNameTaken(node, nodeId)) throw nameTakenError(node, token);

	// The agent is already admitted, so it must have missed the response and is retrying. Do not use up the token a
	// second time.
	if (admission?.kind === token.kind) return undefined;
	if (token.usesLeft <= 0)
		throw joinRefusedError(`the join token has already been used; ${newTokenAdvice(token.kind)}`);
	return token;
}

/** Returns the applicant's join token. Fails if the token is unknown, has expired, or is for another node. */
function requireValidJoinToken(applicant: BoundJoinRequest, table: EnrollmentTable, nowMs: number): JoinTokenRecord {
	const token = table.token(applicant.tokenId);
	if (token === undefined || !matchesSecret(applicant.secret, token))
		throw joinRefusedError(`the join token is unknown or was revoked; ${newTokenAdvice("client")}`);

	if (token.expiresMs <= nowMs) {
		const hint = clockHint(applicant.clockMs, nowMs);
		throw joinRefusedError(
			`the join token expired ${describeDuration(nowMs - token.expiresMs)} ago${hint}; ${newTokenAdvice(token.kind)}`,
		);
	}

	if (token.node !== "" && token.node !== applicant.node)
		throw joinRefusedError(`the join token is valid only for node "${token.node}"`);
	return token;
}

function requireValidNodeIdAndName(
	{ nodeId, node }: BoundJoinRequest,
	token: JoinTokenRecord,
	table: EnrollmentTable,
): void {
	if (!nodeIdPattern.test(nodeId)) throw joinRefusedError(`the node ID "${nodeId}" is not a UUID`);

	// Do not validate the name of a datacenter, or of a node in a cluster that started without security (one with a
	// `stage`), where existing nodes keep their names.
	const allowsAnyName = token.kind === "datacenter" || table.get().value?.stage !== undefined;
	if (!allowsAnyName && !isIdentityName(node)) throw joinRefusedError(invalidNodeNameMessage(node));
}

function nameTakenError(node: string, token: JoinTokenRecord): DiscoError {
	return joinRefusedError(
		token.kind === "datacenter"
			? `this datacenter has already joined; to create it again, run: disco cluster remove '${node}'`
			: `another agent has the name "${node}"; choose a different name with -node, or run: disco cluster remove ${node}`,
	);
}

function newTokenAdvice(kind: string): string {
	return `create a new token on a server: disco cluster token create ${kind}`;
}

/**
 * Returns whether an ACL token was issued to the agent. The caller also checks the agent's key, because snapshots
 * contain the token, so it does not prove an identity by itself. For a datacenter, any replication token is accepted,
 * because an operator may have replaced the original after a theft.
 */
async function isTokenIssuedTo(
	token: string,
	admission: AdmissionRecord | undefined,
	acl: AclEndpoints,
): Promise<boolean> {
	const read = { datacenter: "", token, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	const found = (await acl.ownToken(read)).value;
	if (found === undefined || admission === undefined) return false;
	const isReplication = found.templatedPolicies.some(({ template }) => template === replicationTemplate);
	return admission.accessorIds.includes(found.accessorId) || (admission.kind === "datacenter" && isReplication);
}

function matchesSecret(secret: string, { secretHash }: JoinTokenRecord): boolean {
	return timingSafeEqual(Buffer.from(hashJoinSecret(Buffer.from(secret, "base64"))), Buffer.from(secretHash));
}

/** Returns the hash of a public key (PEM) as in `AdmissionRecord.keyHash`. Fails with `JOIN_REFUSED`. */
export function hashPublicKey(publicKey: string): string {
	try {
		return caId(publicKey);
	} catch {
		throw joinRefusedError("cannot parse the agent's public key; it must be in PEM format");
	}
}

function joinRefusedError(reason: string): DiscoError {
	return new DiscoError("JOIN_REFUSED", reason);
}
