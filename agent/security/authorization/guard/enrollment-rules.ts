import { aclRead, aclWrite, keyringWrite, nodeWrite, operatorRead, type Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

const writes = { needs: (requester: Requester) => requester.require(aclWrite) };

/**
 * The authorization rules for the endpoints that admit agents to a secure cluster, remove them, and rotate the
 * cluster's keys.
 */
export const enrollmentRules: FamilyRules<"enrollment"> = {
	createToken: writes,
	tokens: { needs: (requester) => requester.require(aclRead) },
	deleteToken: writes,
	agents: { needs: (requester) => requester.require(operatorRead) },
	admit: { open: "the join token in the request authorizes it" },
	// An agent uses its own token, which has write permission on its node.
	follow: { needs: (requester, { node }) => requester.require(nodeWrite, node) },
	admitConsul: writes,
	stage: { needs: (requester) => requester.require(operatorRead) },
	changeStage: writes,
	authority: { needs: (requester) => requester.require(operatorRead) },
	rotateAuthority: writes,
	replaceRoutesKey: writes,
	remove: writes,
	createGossipKey: { needs: (requester) => requester.require(keyringWrite) },
	// An agent uses its own token, which has write permission on its node. The leader of another datacenter uses its
	// replication token, which has write permission on the name that represents that datacenter (`*.DATACENTER`).
	gossipKey: { needs: (requester, node) => requester.require(nodeWrite, node) },
};
