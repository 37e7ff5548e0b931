import { shellWord } from "../../lib/text/shell.ts";
import { readIncarnation } from "../../protocol/api/incarnation.ts";
import { memberStatus } from "../../protocol/api/index.ts";
import type { Facts, ServerFact } from "../facts.ts";
import { about, type Finding, failure, joinHint, warning } from "../finding.ts";
import { findAgentIncarnation } from "./backup-rules.ts";
import { describeNoLeaderOnEtcd } from "./etcd-rules.ts";
import { findLostServers, findUnknownServers } from "./lost-servers.ts";
import { upgradeAdvice } from "./versions.ts";

/** The maximum number of leader changes in ten minutes that causes no warning. A rolling upgrade stays below it. */
const leaderChangesMax = 4;
/** Servers that have just started elect a leader within this time. */
const electionMsMax = 15_000;

/** Returns how many servers must be alive to elect a leader: a quorum, or just one if their log is in etcd. */
export function requiredServerCount(voterCount: number, { isOnEtcd }: Pick<Facts, "isOnEtcd">): number {
	return isOnEtcd ? 1 : Math.floor(voterCount / 2) + 1;
}

/**
 * Returns why this agent could not join other agents, but only if an operator has to act. A failure that may just mean
 * that the other agents are not running yet is ignored in two cases: on a server, where it is normal while the cluster
 * starts, and on an agent that has found a leader anyway.
 */
export function actionableJoinFailure({ joinFailure, leader, isServer }: Facts): Facts["joinFailure"] {
	const mayBeTemporary = joinFailure?.code === "join-unreachable" || joinFailure?.code === "join-failed";
	return mayBeTemporary && (isServer || leader !== "") ? undefined : joinFailure;
}

/**
 * Rules about the servers and their replicated log. Data is at risk here, so the advice always begins with the step
 * that loses nothing.
 */
export const serverRules: readonly ((facts: Facts, nowMs: number) => readonly Finding[])[] = [
	diagnoseMissingLeader,
	findUnknownServers,
	findLostServers,
	findLowFailureTolerance,
	findUnhealthyServers,
	findSeparateServers,
	findFrequentLeaderChanges,
];

function findFrequentLeaderChanges({ leaderChanges = 0, isOnEtcd }: Facts): readonly Finding[] {
	if (leaderChanges <= leaderChangesMax) return [];

	const text = `the leader changed ${leaderChanges} times in the last 10 minutes; writes wait during each change`;
	const advice = isOnEtcd
		? 'check for overloaded servers, slow etcd disks, and packet loss between the servers and etcd; engine_lease = "10s" makes the servers wait longer'
		: "check for overloaded servers, slow disks, and packet loss between the servers; performance.raft_multiplier = 5 makes the servers wait longer";
	return [warning("leader-changes-often", text, advice)];
}

/** Reports that there is no leader, with the most specific cause that the facts show. */
function diagnoseMissingLeader(facts: Facts, nowMs: number): readonly Finding[] {
	// A failed join is reported separately, with its cause. It must not get the recovery advice below, because on a
	// copied data directory those steps would start a second cluster.
	if (facts.leader !== "" || actionableJoinFailure(facts) !== undefined) return [];

	// After an address change, the other servers only seem to be lost. Recovering without them would split the cluster.
	if (facts.isAddressGone)
		return [
			failure("no-leader", "this agent cannot reach a leader, because its IP address has changed", "restart the agent"),
		];

	if (facts.isLogStopped) {
		return [
			failure(
				"no-leader",
				`server ${facts.node} has stopped its replicated log, so it no longer takes part in the cluster`,
				upgradeAdvice(facts.nodeId, facts.members) ??
					"check the server's log for the cause, such as a read-only disk. Fix the cause, then restart the server with its data directory",
			),
		];
	}

	if (facts.isOnEtcd) return [describeNoLeaderOnEtcd(facts)];

	const voters = facts.servers.filter(({ isVoter }) => isVoter);
	const lostVoters = voters.filter(({ isAlive }) => !isAlive);
	const requiredCount = requiredServerCount(voters.length, facts);
	const text = "there is no leader, so nothing can be written";

	const hasExpiredCertificate = facts.certificates.some(
		({ isServerCertificate, notAfterMs }) => isServerCertificate && notAfterMs <= nowMs,
	);
	if (hasExpiredCertificate) {
		return [
			failure(
				"no-leader",
				`${text}: the servers reject each other because their certificates have expired`,
				"replace the expired certificates, and run disco reload on each server",
			),
		];
	}

	// The token may not read the agent, so the cause cannot be narrowed down.
	if (facts.node === "")
		return [failure("no-leader", text, "run disco status on a server, with a token that can read that agent")];
	if (voters.length === 0)
		return [failure("no-leader", `${text}: ${explainMissingServers(facts)}`, missingServersAdvice(facts))];

	const hasQuorum = voters.length - lostVoters.length >= requiredCount;
	if (hasQuorum) {
		if (facts.startedAgoMs < electionMsMax)
			return [
				warning(
					"starting",
					"the agent has just started, and the servers are electing a leader",
					"try again in a moment",
				),
			];

		return [
			failure(
				"no-leader",
				`${text}, although ${voters.length - lostVoters.length} of ${voters.length} servers are alive`,
				`an election takes a few seconds, so try again. If the problem persists, check that the servers can reach each other on ${formatPorts(voters)} (TCP), and check their logs`,
			),
		];
	}

	return [
		failure(
			"no-leader",
			`${text}: ${lostVoters.length} of ${voters.length} servers ${isOrAre(lostVoters)} lost (${formatNames(lostVoters)}), and ${requiredCount} must be alive`,
			recoveryAdvice(facts, voters),
		),
	];
}

/** Returns the recovery steps after the quorum is lost. The surviving servers may have the only copy of the data. */
export function recoveryAdvice(
	facts: Pick<Facts, "servers" | "dataDir" | "nodeId">,
	voters: readonly ServerFact[],
): string {
	const survivors = facts.servers.filter(({ isAlive }) => isAlive);
	const lostVoters = voters.filter(({ isAlive }) => !isAlive);
	const serversWithData = survivors.length === 0 ? "all servers" : formatNames(survivors);
	const peers = survivors.map(({ id, address, isVoter }) => ({ id, address, non_voter: !isVoter }));

	return [
		`keep the data directories of ${serversWithData}: they may have the only copy of the data. Do not use force-leave, remove-peer or -bootstrap.`,
		describeRestartStep(lostVoters),
		describeRecoverStep(facts, survivors, lostVoters),
		`   ${JSON.stringify(peers)}`,
		`3. Then add new servers (${joinHint}).`,
	].join("\n");
}

/** Returns step 1 of the recovery, which brings the lost servers back. */
function describeRestartStep(lostVoters: readonly ServerFact[]): string {
	const replacedVoters = lostVoters.filter(({ isReplaced }) => isReplaced);
	const areRunning = replacedVoters.length === 1 ? "is running without its" : "are running without their";
	const missingDataNote =
		replacedVoters.length === 0
			? ""
			: ` ${formatNames(replacedVoters)} ${areRunning} previous data. The other servers must return before the cluster can continue, because they may be the only ones with the newest writes.`;

	const theirData = lostVoters.length === 1 ? "its data directory" : "their data directories";
	return `1. Start ${formatNames(lostVoters)} again with ${theirData}. If that works, you are done. If the addresses have changed, run disco join with the new ones.${missingDataNote}`;
}

/** Returns step 2 of the recovery, which continues with the survivors alone. The caller appends `peers.json`. */
function describeRecoverStep(
	facts: Pick<Facts, "servers" | "dataDir" | "nodeId">,
	survivors: readonly ServerFact[],
	lostVoters: readonly ServerFact[],
): string {
	const isQueriedAgentAServer = facts.servers.some(({ id }) => id === facts.nodeId);
	const peersPath = isQueriedAgentAServer
		? shellWord(`${facts.dataDir}/raft/peers.json`)
		: "raft/peers.json in its data directory";

	const forceFlag = lostVoters.some(({ isReplaced }) => isReplaced) ? " -force" : "";
	const onEach = survivors.length > 1 ? " on each of them" : "";
	const instructions =
		survivors.length === 1
			? `stop ${formatNames(survivors)}, and run disco cluster recover${forceFlag} on its machine with the same options. Or write the following to ${peersPath}, and start the server again`
			: `stop the remaining servers, write the following to ${peersPath}${onEach}, and start them again`;

	const theyAre = lostVoters.length === 1 ? "it is" : "they are";
	return `2. Only if ${theyAre} permanently lost: ${instructions}:`;
}

/** Explains why no servers are known from the Raft configuration. */
function explainMissingServers({ isServer, members, nodeId }: Facts): string {
	if (!isServer) {
		const knowsLiveServer = members.some(
			({ Tags, Status }) => Tags["role"] === "consul" && Status === memberStatus.alive,
		);
		return knowsLiveServer ? "the servers are not responding" : "this agent has not found any servers";
	}

	const self = members.find(({ Tags }) => Tags["id"] === nodeId);
	const expected = Number(self?.Tags["expect"] ?? 0);
	const present = members.filter(
		({ Tags, Status }) => Tags["role"] === "consul" && Status === memberStatus.alive,
	).length;
	return expected > 1
		? `the cluster has not been bootstrapped yet; it is waiting for ${expected} servers, and ${present} ${present === 1 ? "is" : "are"} present`
		: "this server does not belong to a cluster yet";
}

function missingServersAdvice({ isServer, members }: Facts): string {
	if (isServer && members.some(({ Tags }) => Number(Tags["expect"] ?? 0) > 1))
		return "start the missing servers with the same -bootstrap-expect, and use -retry-join so that they find each other";

	const join =
		"specify the address of a running server with -retry-join, and check that the gossip key (encrypt) and the datacenter match that server's";
	return isServer ? `${join}. Use -bootstrap only for the first server of a new cluster` : join;
}

/**
 * Warns if the next server failure would stop all writes, or if the number of servers is even. A single server is
 * assumed to be intentional, but two or four are usually a mistake, and a failed server must be replaced before another
 * one fails.
 */
function findLowFailureTolerance(facts: Facts): readonly Finding[] {
	const { leader, servers, members, isOnEtcd } = facts;
	const voters = servers.filter(({ isVoter }) => isVoter);
	if (leader === "" || voters.length === 0) return [];

	const aliveCount = voters.filter(({ isAlive }) => isAlive).length;
	const spareCount = aliveCount - requiredServerCount(voters.length, facts);
	const failedNames = listFailedServerNames(voters, members);

	const isSingleServer = voters.length === 1 && failedNames.length === 0;
	if (spareCount <= 0 && !isSingleServer) return [describeNoSpareServer(facts, voters.length, failedNames)];

	// An even number is irrelevant on etcd, where servers do not vote, and is expected while a server is down.
	if (isOnEtcd || voters.length % 2 !== 0 || failedNames.length > 0) return [];

	return [
		warning(
			"servers-even",
			`${voters.length} servers tolerate the loss of ${spareCount}, which is no better than ${voters.length - 1} servers`,
			`add a server, or remove one (run disco leave on a server that is not the leader)`,
		),
	];
}

/** Returns the names of the voters that are not alive, and of the failed servers that only gossip still lists. */
function listFailedServerNames(voters: readonly ServerFact[], members: Facts["members"]): readonly string[] {
	const failedVoterNames = voters.filter(({ isAlive }) => !isAlive).map(({ name }) => name);
	const gossipOnlyNames = members
		.filter(({ Tags, Status }) => Tags["role"] === "consul" && Status === memberStatus.failed)
		.map(({ Name }) => Name)
		.filter((name) => !voters.some((voter) => voter.name === name));
	return [...failedVoterNames, ...gossipOnlyNames];
}

/** Returns the warning that the next server failure would stop all writes. */
function describeNoSpareServer(
	{ isOnEtcd, lostServers }: Facts,
	voterCount: number,
	failedNames: readonly string[],
): Finding {
	const hasFailedServers = failedNames.length > 0;
	const cause = hasFailedServers
		? `${failedNames.join(", ")} ${isOrAre(failedNames)} lost`
		: `there are only ${voterCount} servers`;
	const withDataDir = isOnEtcd ? "" : " with the old data directory";
	const advice = hasFailedServers
		? `start ${failedNames.join(", ")} again${withDataDir}, or add a new server (${joinHint}) before you remove the lost one`
		: `add a third server (${joinHint})`;

	// A `server-lost` problem already recommends a replacement, in which case this warning is only a detail.
	const hasServerLostProblem = !("error" in lostServers) && lostServers.length > 0;
	const details = hasServerLostProblem ? { IsDetail: true as const } : {};
	return warning("no-spare-server", `${cause}: if one more server fails, nothing can be written`, advice, details);
}

function findUnhealthyServers({ servers, members, leader }: Facts): readonly Finding[] {
	if (leader === "") return [];

	return servers
		.filter(({ isAlive, isHealthy }) => isAlive && isHealthy === false)
		.map(({ id, name, behindCount }) => {
			const entries = `${behindCount} ${behindCount === 1 ? "entry" : "entries"}`;
			const symptom = behindCount > 0 ? `is ${entries} behind the leader` : "receives too few messages from the leader";
			const advice =
				upgradeAdvice(id, members) ??
				"after a restart, a server catches up by itself; if this persists, check its disk, its load and the network between the servers";
			return warning("server-unhealthy", `server ${name} ${symptom}`, advice, about("node", name));
		});
}

/**
 * Finds servers that are in the gossip pool but not in the Raft configuration. Usually, two servers were both started
 * with `-bootstrap`.
 */
function findSeparateServers({ servers, lostServers, members, leader, node }: Facts): readonly Finding[] {
	if (leader === "" || servers.length === 0) return [];

	// A lost server that returns with its ID has our data, and is in the pool before the leader adds it again. Until
	// then, `server-lost` reports it.
	const lostIds = "error" in lostServers ? [] : lostServers.map(({ ID }) => ID);
	const known = new Set([...servers.map(({ id }) => id), ...lostIds]);
	// Servers of another incarnation (a restored copy of the cluster) are skipped, because the `two-incarnations` problem
	// covers them.
	const agentIncarnation = findAgentIncarnation({ members, node });

	return members
		.filter(({ Tags }) => readIncarnation(Tags) === agentIncarnation)
		.filter(
			({ Tags, Status }) => Tags["role"] === "consul" && Status === memberStatus.alive && !known.has(Tags["id"] ?? ""),
		)
		.map(({ Name, Tags }) =>
			failure(
				"server-separate",
				`server ${Name} is in the pool, but has its own separate data${Tags["bootstrap"] === "1" ? ": it was also started with -bootstrap" : ""}`,
				// The queried server may be the new one, and the other server may have all the data, so the advice does not say
				// which to keep.
				[
					`find out which data you want to keep: compare disco catalog services and disco kv get -keys on ${Name} and on ${formatNames(servers)}.`,
					"1. Save both: run disco snapshot save on each.",
					"2. Stop the server whose data you do not need, and move its data directory aside. Do not delete it.",
					"3. Start that server without -bootstrap and with -retry-join.",
				].join("\n"),
				about("node", Name),
			),
		);
}

function isOrAre({ length }: readonly unknown[]): string {
	return length === 1 ? "is" : "are";
}

function formatNames(servers: readonly ServerFact[]): string {
	return servers.map(({ name, address }) => name || address).join(", ");
}

function formatPorts(servers: readonly ServerFact[]): string {
	const ports = [...new Set(servers.map(({ address }) => address.replace(/^.*:/, "")))];
	return `port ${ports.join(", ")}`;
}
