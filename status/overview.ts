import { memberStatus } from "../protocol/api/index.ts";
import type { StatusOverview } from "../protocol/api/problems.ts";
import { conditionTags } from "../protocol/api/server-condition.ts";
import type { Facts } from "./facts.ts";
import { buildBackupOverview } from "./rules/backup-rules.ts";
import { requiredServerCount } from "./rules/server-rules.ts";

/**
 * Builds the figures that `disco status` shows next to the problems. `services` is the count of healthy and of all
 * services.
 */
export function buildOverview(
	facts: Facts,
	services: StatusOverview["Healthy"]["Services"],
	nowMs: number,
): StatusOverview {
	const { servers, members, routes, lostServers } = facts;
	const namesWithStatus = (status: keyof typeof memberStatus) =>
		members.filter(({ Status }) => Status === memberStatus[status]).map(({ Name }) => Name);
	const agents = { Alive: namesWithStatus("alive"), Failed: namesWithStatus("failed"), Left: namesWithStatus("left") };
	const lostNames = "error" in lostServers ? [] : lostServers.map(({ Name }) => Name);

	const workingServers = servers.filter(
		({ name, isAlive, isHealthy }) => isAlive && isHealthy !== false && !reportsWriteFailure(name, members),
	);

	// Lost servers (failed, and then removed by autopilot) still count towards the totals. An empty list of servers means
	// that it could not be read, so the total is then reported as 0.
	const serverCount = servers.length === 0 ? 0 : servers.length + lostNames.length;
	const nodeCount = new Set([...agents.Alive, ...agents.Failed, ...lostNames]).size;

	return {
		Node: facts.node,
		Datacenter: facts.datacenter,
		Revision: facts.revision,
		ApiVersion: facts.apiVersion,
		Leader: facts.leader,
		FailureTolerance: computeFailureTolerance(facts),
		Servers: servers.map(({ id, name, address, isVoter, isAlive, behindCount }) => ({
			ID: id,
			Node: name,
			Address: address,
			Voter: isVoter,
			Alive: isAlive,
			Leader: address === facts.leader,
			EntriesBehind: behindCount,
		})),
		LostServers: "error" in lostServers ? null : lostServers,
		...buildEtcdOverview(facts),
		Agents: agents,
		...buildBackupOverview(facts, nowMs),
		Certificates: facts.certificates.map(({ source, notAfterMs }) => ({
			Source: source,
			ValidUntil: new Date(notAfterMs).toISOString(),
		})),
		Healthy: {
			Servers: { Ready: workingServers.length, Total: serverCount },
			Nodes: { Ready: agents.Alive.length, Total: nodeCount },
			Services: services,
			Routes: { Ready: routes.filter(({ State }) => State === "ok").length, Total: routes.length },
		},
	};
}

/** Returns whether a server's gossip tags report a failure that keeps it from writing. */
function reportsWriteFailure(serverName: string, members: Facts["members"]): boolean {
	return members.some(({ Name, Tags }) => Name === serverName && Tags[conditionTags.fault] !== undefined);
}

/** Returns the overview's `Etcd` field, or no fields if there are no facts about etcd. */
function buildEtcdOverview({ etcd }: Facts): Pick<StatusOverview, "Etcd"> {
	if (!etcd) return {};

	return {
		Etcd: {
			Endpoint: etcd.endpoint,
			Version: etcd.version,
			Reachable: etcd.isReachable,
			Refused: etcd.isRefused,
			DatabaseBytes: etcd.databaseBytes,
			NoSpace: etcd.hasNoSpace,
		},
	};
}

/** Returns how many more servers can fail before writes stop. */
function computeFailureTolerance(facts: Facts): number {
	const voters = facts.servers.filter(({ isVoter }) => isVoter);
	if (facts.leader === "") return 0;

	const workingCount = voters.filter(
		({ name, isAlive }) => isAlive && !reportsWriteFailure(name, facts.members),
	).length;
	return Math.max(0, workingCount - requiredServerCount(voters.length, facts));
}
