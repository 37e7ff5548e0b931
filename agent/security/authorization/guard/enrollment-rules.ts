import { aclRead, aclWrite, keyringWrite, nodeWrite, operatorRead, type Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

const writes = { needs: (by: Requester) => by.require(aclWrite) };

export const enrollmentRules: FamilyRules<"enrollment"> = {
	createToken: writes,
	tokens: { needs: (by) => by.require(aclRead) },
	deleteToken: writes,
	agents: { needs: (by) => by.require(operatorRead) },
	admit: { open: "the join token in the request decides" },
	// An agent uses its own token, which may write its node.
	follow: { needs: (by, { node }) => by.require(nodeWrite, node) },
	admitConsul: writes,
	stage: { needs: (by) => by.require(operatorRead) },
	changeStage: writes,
	authority: { needs: (by) => by.require(operatorRead) },
	rotateAuthority: writes,
	replaceRoutesKey: writes,
	remove: writes,
	createGossipKey: { needs: (by) => by.require(keyringWrite) },
	// An agent asks with its own token, which may write its node, and the leader of another datacenter with its replication token.
	gossipKey: { needs: (by, node) => by.require(nodeWrite, node) },
};
