import type { AutopilotHealth } from "../../../endpoints/index.ts";
import {
	aclWrite,
	keyringRead,
	keyringWrite,
	nodeRead,
	nodeWrite,
	operatorRead,
	operatorWrite,
	type Requester,
	serviceRead,
	serviceWrite,
} from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

const requiresOperatorRead = { authorize: (requester: Requester) => requester.require(operatorRead) };
const requiresOperatorWrite = { authorize: (requester: Requester) => requester.require(operatorWrite) };
/** Snapshots require `acl:write`, because a snapshot contains every secret, and restoring one replaces all tokens. */
const requiresAclWrite = { authorize: (requester: Requester) => requester.require(aclWrite) };

/**
 * Returns whether the token was issued to a machine when it joined a secure cluster, and may read nodes. Such tokens
 * may see some operator data without `operator:read`, because `disco status` must work with them.
 */
export function isMachineToken(requester: Requester): boolean {
	const admissions = requester.deps.state.enrollment.admissions();
	return (
		admissions.some(({ accessorIds, isRemoved }) => !isRemoved && accessorIds.includes(requester.accessorId)) &&
		requester.may(nodeRead, "")
	);
}

const requiresOperatorReadOrMachine = {
	authorize(requester: Requester) {
		if (!isMachineToken(requester)) requester.require(operatorRead);
	},
};

/** Each lost server lists the services that ran on it. Removes those that the requester may not read. */
function withReadableServices(requester: Requester, health: AutopilotHealth): AutopilotHealth {
	if (health.lostServers === undefined) return health;
	const lostServers = health.lostServers.map((lost) => ({
		...lost,
		services: lost.services.filter((name) => requester.may(serviceRead, name)),
	}));
	return { ...health, lostServers };
}

export const operatorRules: FamilyRules<"operator"> = {
	keyring: {
		authorize: (requester, { operation }) => requester.require(operation === "list-keys" ? keyringRead : keyringWrite),
	},
	raftConfiguration: requiresOperatorReadOrMachine,
	removePeer: requiresOperatorWrite,
	transferLeadership: requiresOperatorWrite,
	autopilotConfiguration: requiresOperatorRead,
	setAutopilotConfiguration: requiresOperatorWrite,
	autopilotHealth: { ...requiresOperatorReadOrMachine, redact: withReadableServices },
	usage: requiresOperatorRead,
};

export const snapshotRules: FamilyRules<"snapshot"> = { save: requiresAclWrite, restore: requiresAclWrite };

export const statusRules: FamilyRules<"status"> = {
	leader: { exemptBecause: "load balancers and scripts look for the leader without a token" },
	peers: { exemptBecause: "load balancers and scripts look for the servers without a token" },
};

export const caRules: FamilyRules<"authority"> = {
	roots: { exemptBecause: "CA certificates are public" },
	signService: { authorize: (requester, { service }) => requester.require(serviceWrite, service) },
	signAgent: { authorize: (requester, { node }) => requester.require(nodeWrite, node) },
};
