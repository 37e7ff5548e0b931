import { aclRead, aclWrite, keyringWrite, nodeWrite, operatorRead, type Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

const requiresAclWrite = { authorize: (requester: Requester) => requester.require(aclWrite) };

/**
 * The authorization rules for the endpoints that admit agents to a secure cluster, remove them, and rotate the
 * cluster's keys.
 */
export const enrollmentRules: FamilyRules<"enrollment"> = {
	createToken: requiresAclWrite,
	tokens: { authorize: (requester) => requester.require(aclRead) },
	deleteToken: requiresAclWrite,
	agents: { authorize: (requester) => requester.require(operatorRead) },
	admit: { exemptBecause: "the join token in the request authorizes it" },
	// An agent uses its own token, which has write permission on its node.
	follow: { authorize: (requester, { node }) => requester.require(nodeWrite, node) },
	admitConsul: requiresAclWrite,
	stage: { authorize: (requester) => requester.require(operatorRead) },
	changeStage: requiresAclWrite,
	authority: { authorize: (requester) => requester.require(operatorRead) },
	rotateAuthority: requiresAclWrite,
	replaceRoutesKey: requiresAclWrite,
	remove: requiresAclWrite,
	createGossipKey: { authorize: (requester) => requester.require(keyringWrite) },
	// An agent uses its own token, which has write permission on its node. The leader of another datacenter uses its
	// replication token, which has write permission on the name that represents that datacenter (`*.DATACENTER`).
	gossipKey: { authorize: (requester, node) => requester.require(nodeWrite, node) },
};
