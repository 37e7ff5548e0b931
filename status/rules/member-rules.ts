import { formatDuration } from "../../lib/duration.ts";
import { shellWord } from "../../lib/text/shell.ts";
import { memberStatus } from "../../protocol/api/index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, joinHint, removalCommand, warning } from "../finding.ts";
import { isLoopbackOrSocket } from "./addresses.ts";
import { actionableJoinFailure, requiredServerCount } from "./server-rules.ts";
import { readBuildVersion, upgradeAdvice } from "./versions.ts";

/** A larger clock skew interferes with TTLs and certificates, and makes logs hard to compare. */
const clockDifferenceMsMax = 2_000;

/** Rules about the agents in the gossip pool. */
export const memberRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	findFailedMembers,
	findForgottenMembers,
	findJoinFailure,
	findClockSkew,
	findMixedVersions,
	findDuplicateNames,
	findDuplicateIds,
	findAdvertisedLoopback,
	findLostAddress,
];

/**
 * Reports failed members that the queried agent does not know from gossip, because it joined or restarted after they
 * failed. They are found by their failing `serfHealth` checks instead.
 */
function findForgottenMembers({ unhealthy, members, servers }: Facts): readonly Finding[] {
	const known = new Set(members.map(({ Name }) => Name));
	return unhealthy
		.filter(({ CheckID, Node }) => CheckID === "serfHealth" && !known.has(Node))
		.map(({ Node }) =>
			servers.some(({ name }) => name === Node) ? describeForgottenServer(Node) : describeFailedAgent(Node),
		);
}

function findJoinFailure(facts: Facts): readonly Finding[] {
	const cause = actionableJoinFailure(facts);
	if (cause === undefined) return [];

	const text = `this agent cannot join the agents in its configuration: ${lastReason(cause.text)}`;
	return [failure(cause.code, text, cause.advice, about("node", facts.node))];
}

export function findClockSkew({ clocks }: Pick<Facts, "clocks">): readonly Finding[] {
	return clocks
		.filter(({ aheadMs }) => Math.abs(aheadMs) > clockDifferenceMsMax)
		.map(({ name, aheadMs }) => {
			const roundedSkewMs = Math.round(Math.abs(aheadMs) / 1_000) * 1_000;
			const direction = aheadMs > 0 ? "ahead of" : "behind";

			return warning(
				"clock-differs",
				`the clock on ${name} is ${formatDuration(roundedSkewMs)} ${direction} this machine's`,
				"synchronize both clocks with a time server (chrony, systemd-timesyncd)",
				about("node", name),
			);
		});
}

function findMixedVersions({ members }: Facts): readonly Finding[] {
	const aliveMembers = members.filter(({ Status }) => Status === memberStatus.alive);
	const builds = [...new Set(aliveMembers.map(({ Tags }) => readBuildVersion(Tags)))].filter((build) => build !== "");

	// disco and Consul agents may share a pool, so each product's versions are compared only with each other.
	const discoVersionCount = builds.filter((build) => build.startsWith("disco ")).length;
	const consulVersionCount = builds.length - discoVersionCount;
	if (discoVersionCount <= 1 && consulVersionCount <= 1) return [];

	return [
		warning(
			"version-differs",
			`the agents have different versions: ${builds.sort().join(", ")}`,
			"finish the upgrade: run disco members to see the version of each agent",
		),
	];
}

function findDuplicateIds({ members }: Facts): readonly Finding[] {
	const byId = new Map<string, string[]>();
	for (const { Name, Addr, Port, Status, Tags } of members) {
		const id = Tags["id"] ?? "";
		if (Status === memberStatus.alive && id !== "")
			byId.set(id, [...(byId.get(id) ?? []), `${Name} at ${Addr}:${Port}`]);
	}

	return [...byId.values()]
		.filter(({ length }) => length > 1)
		.map((agents) =>
			failure(
				"node-id-double",
				`two agents have the same ID, because the data directory of one is a copy of the other's: ${agents.sort().join(" and ")}`,
				"stop the agent that uses the copy, move its data directory aside, and start the agent with an empty directory",
			),
		);
}

/** Reports that the agent advertises a loopback address, although some members run on other machines. */
function findAdvertisedLoopback({ advertiseAddress, isDev, members }: Facts): readonly Finding[] {
	if (isDev || !isLoopbackOrSocket(advertiseAddress)) return [];

	const hasRemoteMember = members.some(
		({ Addr, Status }) => Status === memberStatus.alive && !isLoopbackOrSocket(Addr),
	);
	if (!hasRemoteMember) return [];

	return [
		failure(
			"advertise-loopback",
			`this agent advertises ${advertiseAddress}, a loopback address at which other machines cannot reach it`,
			"set -advertise to an address of this machine that the other machines can reach",
		),
	];
}

function findLostAddress({ isAddressGone, advertiseAddress, node }: Facts): readonly Finding[] {
	if (!isAddressGone) return [];

	const text = `this machine no longer has the address ${advertiseAddress}, which other machines use to reach its agent`;
	const advice =
		"restart the agent (with disco-edge: docker restart disco), so that it uses the new address. If -bind or -advertise specifies the old address, change it first";
	return [failure("address-gone", text, advice, about("node", node))];
}

/** Returns the last line of a join error, which lists one failure per address, without the line's bullet. */
function lastReason(text: string): string {
	const lastLine = text.trim().split("\n").at(-1);
	return lastLine?.replace(/^\s*\* /, "") ?? text;
}

function describeFailedAgent(name: string): Finding {
	const advice = `start it again. If it is permanently gone: ${removalCommand(name)}`;
	return failure("member-failed", `agent ${name} does not respond to the other agents`, advice, about("node", name));
}

/**
 * Describes a failed server that gossip has forgotten. It keeps its vote in Raft, but `force-leave` can no longer find
 * it, so the advice names other commands.
 */
function describeForgottenServer(name: string): Finding {
	const advice = `start it again with its data directory. If it is permanently gone: disco cluster remove ${shellWord(name)} (in an open cluster: disco operator raft remove-peer)`;
	return failure("server-failed", `server ${name} does not respond to the other agents`, advice, about("node", name));
}

function findFailedMembers(facts: Facts): readonly Finding[] {
	const { members, leader, servers, isOnEtcd } = facts;
	const voters = servers.filter(({ isVoter }) => isVoter);
	const hasQuorum =
		leader !== "" || voters.filter(({ isAlive }) => isAlive).length >= requiredServerCount(voters.length, facts);

	return members
		.filter(({ Status }) => Status === memberStatus.failed)
		.flatMap(({ Name, Tags }) => {
			if (Tags["role"] !== "consul") return [describeFailedAgent(Name)];

			// Without a quorum, the `no-leader` problem lists the failed servers and the next step. The advice below to
			// remove the server would make things worse.
			if (!hasQuorum) return [];

			const restart =
				upgradeAdvice(Tags["id"] ?? "", members) ?? `start it again${isOnEtcd ? "" : " with its data directory"}`;
			const replace = `add a new server (${joinHint}) first, then run ${removalCommand(Name)}`;
			return [
				failure(
					"server-failed",
					`server ${Name} does not respond to the other agents`,
					`${restart}. If it is permanently gone: ${replace}`,
					about("node", Name),
				),
			];
		});
}

/** Finds agents with the same name. Names are compared case-insensitively, as in the catalog and DNS. */
function findDuplicateNames({ members, nameConflicts }: Facts): readonly Finding[] {
	const byName = new Map<string, string[]>();
	for (const { Name, Addr, Port, Status } of members) {
		if (Status !== memberStatus.alive) continue;
		const key = Name.toLowerCase();
		byName.set(key, [...(byName.get(key) ?? []), `${Name} at ${Addr}:${Port}`]);
	}

	const fromMembers = [...byName.values()].filter((all) => all.length > 1).map((all) => all.sort().join(" and "));
	const fromConflicts = nameConflicts.map((each) => {
		const [name = "", ...addresses] = each.split(" ");
		return `${name} at ${addresses.join(" and ")}`;
	});

	return [...fromMembers, ...fromConflicts].map((agents) =>
		failure(
			"name-double",
			`two agents have the same name: ${agents}; only one of them is in the catalog`,
			"give each agent a unique name (-node)",
		),
	);
}
