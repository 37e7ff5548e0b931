import type { AutopilotHealth } from "../../endpoints/index.ts";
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

/** `disco status` needs the servers and their health on every machine of a secure cluster, so the tokens that read nodes there may see them. */
const readsServers = {
	needs(by: Requester) {
		const isOfMachine = by.parts.state.enrollment
			.admissions()
			.some(({ accessorIds, isRemoved }) => !isRemoved && accessorIds.includes(by.accessorId));
		if (!isOfMachine || !by.may(nodeRead, "")) by.require(operatorRead);
	},
};

/** Hides the names of those services of lost servers that the requester may not read. */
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

export const authorityRules: FamilyRules<"authority"> = {
	roots: { open: "certificates of authorities are public" },
	signService: { needs: (by, { service }) => by.require(serviceWrite, service) },
	signAgent: { needs: (by, { node }) => by.require(nodeWrite, node) },
};
