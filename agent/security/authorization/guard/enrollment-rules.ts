import { aclRead, aclWrite, keyringWrite, nodeWrite, operatorRead, type Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

const writes = { needs: (by: Requester) => by.require(aclWrite) };

export const enrollmentRules: FamilyRules<"enrollment"> = {
	createToken: writes,
	tokens: { needs: (by) => by.require(aclRead) },
	deleteToken: writes,
	agents: { needs: (by) => by.require(operatorRead) },
	admit: { open: "the join token in the request authorizes it" },
	// An agent uses its own token, which has write permission on its node.
	follow: { needs: (by, { node }) => by.require(nodeWrite, node) },
	admitConsul: writes,
	stage: { needs: (by) => by.require(operatorRead) },
	changeStage: writes,
	authority: { needs: (by) => by.require(operatorRead) },
	rotateAuthority: writes,
	replaceRoutesKey: writes,
	remove: writes,
	createGossipKey: { needs: (by) => by.require(keyringWrite) },
	// An agent uses its own token, which has write permission on its node. The leader of another datacenter uses its
	// replication token.
	gossipKey: { needs: (by, node) => by.require(nodeWrite, node) },
};
