import type { VerdictOverview } from "../problems.ts";
import { conditionTags } from "../server-condition.ts";
import type { Facts } from "./facts.ts";
import { buildBackupOverview } from "./rules/backup-rules.ts";
import { requiredServerCount } from "./rules/server-rules.ts";

const memberStatus = { alive: 1, left: 3, failed: 4 } as const;

/**
 * Builds the figures that `disco status` shows next to the problems. `services` is the count of healthy and of all
 * services.
 */
export function buildOverview(
	facts: Facts,
	services: VerdictOverview["Healthy"]["Services"],
	nowMs: number,
): VerdictOverview {
	const { servers, members, routes, etcd, lostServers } = facts;
	const namesWithStatus = (status: keyof typeof memberStatus) =>
		members.filter(({ Status }) => Status === memberStatus[status]).map(({ Name }) => Name);
	const agents = { Alive: namesWithStatus("alive"), Failed: namesWithStatus("failed"), Left: namesWithStatus("left") };
	const lostNames = "error" in lostServers ? [] : lostServers.map(({ Name }) => Name);

	const canWrite = (name: string) =>
		members.every(({ Name, Tags }) => Name !== name || Tags[conditionTags.fault] === undefined);
	const workingServers = servers.filter(
		({ name, isAlive, isHealthy }) => isAlive && isHealthy !== false && canWrite(name),
	);

	// Lost servers still count towards the totals. An empty list of servers means that it could not be read.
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
		...(etcd && {
			Etcd: {
				Endpoint: etcd.endpoint,
				Version: etcd.version,
				Reachable: etcd.isReachable,
				Refused: etcd.isRefused,
				DatabaseBytes: etcd.databaseBytes,
				NoSpace: etcd.hasNoSpace,
			},
		}),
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

/** Returns how many more servers can fail before writes stop. */
function computeFailureTolerance(facts: Facts): number {
	const voters = facts.servers.filter(({ isVoter }) => isVoter);
	if (facts.leader === "") return 0;

	const aliveCount = voters.filter(({ isAlive }) => isAlive).length;
	return Math.max(0, aliveCount - requiredServerCount(voters.length, facts));
}
