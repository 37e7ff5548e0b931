import { incarnationOf } from "../../incarnation.ts";
import type { Facts, ServerFact } from "../facts.ts";
import { about, type Found, failure, joinHint, warning } from "../found.ts";
import { shellWord } from "../shell-word.ts";
import { ownIncarnation } from "./backup-rules.ts";
import { noLeaderOnEtcd } from "./etcd-rules.ts";
import { lostServers, unknownServers } from "./lost-servers.ts";
import { upgradeAdvice } from "./versions.ts";

/** Limit for changes of the leader in ten minutes. An upgrade stays below it. */
const leaderChangesMax = 4;
/** Servers that have just started elect a leader within this time. */
const electionMsMax = 15_000;

/** Returns how many servers must be alive so that one can lead: a majority, or any one if their log is in etcd. */
export function quorumOf(voterCount: number, { isOnEtcd }: Pick<Facts, "isOnEtcd">): number {
	return isOnEtcd ? 1 : Math.floor(voterCount / 2) + 1;
}

/**
 * Returns why this agent could not join others, if somebody has to change something. Others that do not run yet are normal for a server, and
 * harmless for an agent that has found a leader.
 */
export function joinCause({ joinFailure, leader, isServer }: Facts): Facts["joinFailure"] {
	const mayPass = joinFailure?.code === "join-unreachable" || joinFailure?.code === "join-failed";
	return mayPass && (isServer || leader !== "") ? undefined : joinFailure;
}

/** Rules about the servers and their replicated log. Data may be lost here, so each advice begins with the step that loses nothing. */
export const serverRules: readonly ((facts: Facts, nowMs: number) => readonly Found[])[] = [
	noLeader,
	unknownServers,
	lostServers,
	noSpareServer,
	unhealthyServers,
	separateServers,
	({ leaderChanges = 0, isOnEtcd }) =>
		leaderChanges > leaderChangesMax
			? [
					warning(
						"leader-changes-often",
						`the leader changed ${leaderChanges} times in the last 10 minutes; writes wait during each change`,
						isOnEtcd
							? 'look for servers that are overloaded, for slow disks of etcd, and for lost packets between them; engine_lease = "10s" makes them wait longer'
							: "look for servers that are overloaded or have slow disks, and for lost packets between them; performance.raft_multiplier = 5 makes them wait longer",
					),
				]
			: [],
];

function noLeader(facts: Facts, nowMs: number): readonly Found[] {
	// A problem about the failed attempt to join others names the cause. On a copied data folder, the steps below would begin a second cluster.
	if (facts.leader !== "" || joinCause(facts) !== undefined) return [];
	// The other servers only seem to be lost, and a recovery would split the cluster.
	if (facts.isAddressGone)
		return [
			failure("no-leader", "this agent reaches no leader, because its IP address has changed", "restart the agent"),
		];
	if (facts.isLogStopped) {
		return [
			failure(
				"no-leader",
				`server ${facts.node} stopped its log, so it neither leads nor follows`,
				upgradeAdvice(facts.nodeId, facts.members) ??
					"its log file says why, for example a disk that can only be read. Remove the cause, then restart the server with its data directory",
			),
		];
	}
	if (facts.isOnEtcd) return [noLeaderOnEtcd(facts)];
	const voters = facts.servers.filter(({ isVoter }) => isVoter);
	const lost = voters.filter(({ isAlive }) => !isAlive);
	const needed = quorumOf(voters.length, facts);
	const text = "no server leads, so nothing can be written";
	if (facts.certificates.some(({ isOfServer, notAfterMs }) => isOfServer === true && notAfterMs <= nowMs)) {
		return [
			failure(
				"no-leader",
				`${text}: certificates of servers have expired, so the servers refuse each other`,
				"replace the certificates that have expired, and run disco reload on each server",
			),
		];
	}
	if (facts.node === "")
		return [failure("no-leader", text, "run disco status on a server, with a token that may read it")];
	if (voters.length === 0)
		return [failure("no-leader", `${text}: ${withoutServers(facts)}`, adviceWithoutServers(facts))];
	if (voters.length - lost.length >= needed) {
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
				`${text}, although ${voters.length - lost.length} of ${voters.length} servers are alive`,
				`an election takes some seconds: try again. If it lasts, check whether the servers reach each other on ${ports(voters)} (TCP), and in their logs`,
			),
		];
	}
	return [
		failure(
			"no-leader",
			`${text}: ${lost.length} of ${voters.length} servers ${isOrAre(lost)} lost (${names(lost)}), and ${needed} must be alive`,
			recoveryAdvice(facts, voters),
		),
	];
}

/** Returns the steps after the loss of a majority. The servers that are left may have the only copy of the data. */
export function recoveryAdvice(
	facts: Pick<Facts, "servers" | "dataDir" | "nodeId">,
	voters: readonly ServerFact[],
): string {
	const left = facts.servers.filter(({ isAlive }) => isAlive);
	const lost = voters.filter(({ isAlive }) => !isAlive);
	const peers = left.map(({ id, address, isVoter }) => ({ id, address, non_voter: !isVoter }));
	const isHere = facts.servers.some(({ id }) => id === facts.nodeId);
	const replaced = lost.filter(({ isReplaced }) => isReplaced);
	const withoutData =
		replaced.length === 0
			? ""
			: ` ${names(replaced)} ${replaced.length === 1 ? "runs without its" : "run without their"} previous data. The others must return before the cluster continues, because only they may have the newest writes.`;
	const path = isHere ? shellWord(`${facts.dataDir}/raft/peers.json`) : "raft/peers.json in its data directory";
	return [
		`keep the data directories of ${left.length === 0 ? "all servers" : names(left)}: they may have the only copy of the data. Do not use force-leave, remove-peer or -bootstrap.`,
		`1. Start ${names(lost)} again with ${lost.length === 1 ? "its" : "their"} data ${lost.length === 1 ? "folder" : "folders"}. That is all if it works.${withoutData}`,
		`2. Only if ${lost.length === 1 ? "it is" : "they are"} permanently lost: stop ${left.length === 1 ? `${names(left)}, and run disco cluster recover${replaced.length > 0 ? " -force" : ""} on its machine with the same options. Or` : "the servers that are left,"} write this to ${path}${left.length > 1 ? " on each of them" : ""}, and start ${left.length === 1 ? "it" : "them"} again:`,
		`   ${JSON.stringify(peers)}`,
		`3. Then add new servers (${joinHint}).`,
	].join("\n");
}

function withoutServers({ isServer, members, nodeId }: Facts): string {
	if (!isServer) {
		const known = members.some(({ Tags, Status }) => Tags["role"] === "consul" && Status === 1);
		return known ? "the servers do not answer" : "this agent knows no server";
	}
	const own = members.find(({ Tags }) => Tags["id"] === nodeId);
	const expected = Number(own?.Tags["expect"] ?? 0);
	const present = members.filter(({ Tags, Status }) => Tags["role"] === "consul" && Status === 1).length;
	return expected > 1
		? `the cluster has not begun; it waits for ${expected} servers, and ${present} ${present === 1 ? "is" : "are"} here`
		: "this server belongs to no cluster yet";
}

function adviceWithoutServers({ isServer, members }: Facts): string {
	if (isServer && members.some(({ Tags }) => Number(Tags["expect"] ?? 0) > 1))
		return "start the missing servers with the same -bootstrap-expect, and let all find each other with -retry-join";
	const join =
		"give the address of a running server with -retry-join, and compare the gossip key (encrypt) and the datacenter with that server's";
	return isServer ? `${join}. Only the first server of a new cluster is started with -bootstrap` : join;
}

/**
 * Warns if the next failure would stop all writes. A single server is accepted as intended, but two or four are usually a mistake, and a
 * lost server must be replaced in time.
 */
function noSpareServer(facts: Facts): readonly Found[] {
	const { leader, servers, members, isOnEtcd } = facts;
	const voters = servers.filter(({ isVoter }) => isVoter);
	if (leader === "" || voters.length === 0) return [];
	const alive = voters.filter(({ isAlive }) => isAlive).length;
	const spare = alive - quorumOf(voters.length, facts);
	const lost = [
		...voters.filter(({ isAlive }) => !isAlive).map(({ name }) => name),
		...members
			.filter(({ Tags, Status }) => Tags["role"] === "consul" && Status === 4)
			.map(({ Name }) => Name)
			.filter((name) => !voters.some((voter) => voter.name === name)),
	];
	if (spare <= 0 && (voters.length > 1 || lost.length > 0)) {
		const text = lost.length === 0 ? `${voters.length} servers` : `${lost.join(", ")} ${isOrAre(lost)} lost`;
		const dir = isOnEtcd ? "" : " with the old data directory";
		return [
			warning(
				"no-spare-server",
				`${text}: when one more server fails, nothing can be written`,
				lost.length === 0
					? `add a third server (${joinHint})`
					: `start ${lost.join(", ")} again${dir}, or add a new server (${joinHint}) before you remove the lost one`,
				// The problem about a lost server already asks for a replacement.
				"error" in facts.lostServers || facts.lostServers.length === 0 ? {} : { IsDetail: true },
			),
		];
	}
	return !isOnEtcd && voters.length % 2 === 0 && lost.length === 0
		? [
				warning(
					"servers-even",
					`${voters.length} servers survive the loss of ${spare}, no more than ${voters.length - 1} would`,
					`add one server, or let one leave (disco leave on a server that does not lead)`,
				),
			]
		: [];
}

function unhealthyServers({ servers, members, leader }: Facts): readonly Found[] {
	if (leader === "") return [];
	return servers
		.filter(({ isAlive, isHealthy }) => isAlive && isHealthy === false)
		.map(({ id, name, behindCount }) =>
			warning(
				"server-unhealthy",
				`server ${name} ${behindCount > 0 ? `is ${behindCount} ${behindCount === 1 ? "entry" : "entries"} behind the leader` : "gets too few messages from the leader"}`,
				upgradeAdvice(id, members) ??
					"it catches up by itself after a restart; if this lasts, look at its disk, its load and the network between the servers",
				about("node", name),
			),
		);
}

/** Finds servers that are in the gossip pool but not in the replicated log. Usually, two servers were both started with `-bootstrap`. */
function separateServers({ servers, members, leader, node }: Facts): readonly Found[] {
	if (leader === "" || servers.length === 0) return [];
	const known = new Set(servers.map(({ id }) => id));
	// Servers of another incarnation have a problem of their own.
	const own = ownIncarnation({ members, node });
	return members
		.filter(({ Tags }) => incarnationOf(Tags) === own)
		.filter(({ Tags, Status }) => Tags["role"] === "consul" && Status === 1 && !known.has(Tags["id"] ?? ""))
		.map(({ Name, Tags }) =>
			failure(
				"server-separate",
				`server ${Name} is in the pool, but has data of its own${Tags["bootstrap"] === "1" ? ": it was started with -bootstrap, too" : ""}`,
				// The queried server may be the new one, and the other server may have all the data, so the advice does not say which to keep.
				[
					`find out which data you want to keep: compare disco catalog services and disco kv get -keys at ${Name} and at ${names(servers)}.`,
					"1. Save both: run disco snapshot save at each.",
					"2. Stop the server whose data you do not need, and move its data directory away. Do not delete it.",
					"3. Start that server without -bootstrap and with -retry-join.",
				].join("\n"),
				about("node", Name),
			),
		);
}

function isOrAre({ length }: readonly unknown[]): string {
	return length === 1 ? "is" : "are";
}

function names(servers: readonly ServerFact[]): string {
	return servers.map(({ name, address }) => name || address).join(", ");
}

function ports(servers: readonly ServerFact[]): string {
	const all = [...new Set(servers.map(({ address }) => address.replace(/^.*:/, "")))];
	return `port ${all.join(", ")}`;
}
