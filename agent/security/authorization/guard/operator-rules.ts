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

const reads = { needs: (requester: Requester) => requester.require(operatorRead) };
const writes = { needs: (requester: Requester) => requester.require(operatorWrite) };
/** Snapshots require `acl:write`, because a snapshot contains every secret, and restoring one replaces all tokens. */
const everything = { needs: (requester: Requester) => requester.require(aclWrite) };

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

const readsServers = {
	needs(requester: Requester) {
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
		needs: (requester, { operation }) => requester.require(operation === "list-keys" ? keyringRead : keyringWrite),
	},
	raftConfiguration: readsServers,
	removePeer: writes,
	transferLeadership: writes,
	autopilotConfiguration: reads,
	setAutopilotConfiguration: writes,
	autopilotHealth: { ...readsServers, shows: withReadableServices },
	usage: reads,
};

export const snapshotRules: FamilyRules<"snapshot"> = { save: everything, restore: everything };

export const statusRules: FamilyRules<"status"> = {
	leader: { open: "load balancers and scripts look for the leader without a token" },
	peers: { open: "load balancers and scripts look for the servers without a token" },
};

export const caRules: FamilyRules<"authority"> = {
	roots: { open: "CA certificates are public" },
	signService: { needs: (requester, { service }) => requester.require(serviceWrite, service) },
	signAgent: { needs: (requester, { node }) => requester.require(nodeWrite, node) },
};
