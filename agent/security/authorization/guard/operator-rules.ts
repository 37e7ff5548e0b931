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
/** A snapshot contains every secret, and restoring one replaces all tokens. */
const everything = { needs: (requester: Requester) => requester.require(aclWrite) };

/**
 * Returns whether the token belongs to a machine in a secure cluster and may read nodes. `disco status` must work with
 * such a token.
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

/** Removes the services that the requester may not read from the list of lost servers. */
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
