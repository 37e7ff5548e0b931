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

const reads = { needs: (by: Requester) => by.require(operatorRead) };
const writes = { needs: (by: Requester) => by.require(operatorWrite) };
/** A snapshot contains every secret, and restoring one replaces all tokens. */
const everything = { needs: (by: Requester) => by.require(aclWrite) };

/**
 * Returns whether the token belongs to a machine in a secure cluster and may read nodes. `disco status` must work with
 * such a token.
 */
export function isOfMachine(by: Requester): boolean {
	const admissions = by.deps.state.enrollment.admissions();
	return (
		admissions.some(({ accessorIds, isRemoved }) => !isRemoved && accessorIds.includes(by.accessorId)) &&
		by.may(nodeRead, "")
	);
}

const readsServers = {
	needs(by: Requester) {
		if (!isOfMachine(by)) by.require(operatorRead);
	},
};

/** Removes the services that the requester may not read from the list of lost servers. */
function withReadableServices(by: Requester, health: AutopilotHealth): AutopilotHealth {
	if (health.lostServers === undefined) return health;
	const lostServers = health.lostServers.map((lost) => ({
		...lost,
		services: lost.services.filter((name) => by.may(serviceRead, name)),
	}));
	return { ...health, lostServers };
}

export const operatorRules: FamilyRules<"operator"> = {
	keyring: { needs: (by, { operation }) => by.require(operation === "list-keys" ? keyringRead : keyringWrite) },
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
	signService: { needs: (by, { service }) => by.require(serviceWrite, service) },
	signAgent: { needs: (by, { node }) => by.require(nodeWrite, node) },
};
