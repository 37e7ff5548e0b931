import { formatDuration } from "../../../duration.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, joinHint, warning } from "../finding.ts";
import { shellWord } from "../shell-word.ts";
import { isLoopback } from "./addresses.ts";
import { actionableJoinFailure, requiredServerCount } from "./server-rules.ts";
import { readBuildVersion, upgradeAdvice } from "./versions.ts";

const aliveStatus = 1;
const failedStatus = 4;
/** A larger clock skew interferes with TTLs and certificates, and makes logs hard to compare. */
const clockDifferenceMsMax = 2_000;

/** Rules about the pool of agents. */
export const memberRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	failedMembers,

	// An agent that joined or restarted later is unaware of members that failed earlier, so find them by their checks.
	({ unhealthy, members, servers }) => {
		const known = new Set(members.map(({ Name }) => Name));
		return unhealthy
			.filter(({ CheckID, Node }) => CheckID === "serfHealth" && !known.has(Node))
			.map(({ Node }) => (servers.some(({ name }) => name === Node) ? forgottenServer(Node) : failedAgent(Node)));
	},

	(facts) => {
		const cause = actionableJoinFailure(facts);
		if (cause === undefined) return [];
		const text = `this agent cannot join the agents in its configuration: ${lastReason(cause.text)}`;
		return [failure(cause.code, text, cause.advice, about("node", facts.node))];
	},

	({ clocks }) =>
		clocks
			.filter(({ aheadMs }) => Math.abs(aheadMs) > clockDifferenceMsMax)
			.map(({ name, aheadMs }) =>
				warning(
					"clock-differs",
					`the clock on ${name} is ${formatDuration(Math.round(Math.abs(aheadMs) / 1_000) * 1_000)} ${aheadMs > 0 ? "ahead of" : "behind"} this machine's`,
					"synchronize both clocks with a time server (chrony, systemd-timesyncd)",
					about("node", name),
				),
			),

	({ members }) => {
		const builds = [
			...new Set(members.filter(({ Status }) => Status === aliveStatus).map(({ Tags }) => readBuildVersion(Tags))),
		].filter((build) => build !== "");

		// Consul agents may remain in the pool, so their versions are compared only with each other.
		const discoBuilds = builds.filter((build) => build.startsWith("disco "));
		return discoBuilds.length > 1 || builds.length - discoBuilds.length > 1
			? [
					warning(
						"version-differs",
						`the agents have different versions: ${builds.sort().join(", ")}`,
						"finish the upgrade: disco members shows the version of each agent",
					),
				]
			: [];
	},

	duplicateNames,

	({ members }) => {
		const byId = new Map<string, string[]>();
		for (const { Name, Addr, Port, Status, Tags } of members) {
			const id = Tags["id"] ?? "";
			if (Status === aliveStatus && id !== "") byId.set(id, [...(byId.get(id) ?? []), `${Name} at ${Addr}:${Port}`]);
		}

		return [...byId.values()]
			.filter(({ length }) => length > 1)
			.map((all) =>
				failure(
					"node-id-double",
					`two agents have the same ID, because the data directory of one is a copy of the other's: ${all.sort().join(" and ")}`,
					"stop the copy, move its data directory aside, and start it with an empty one",
				),
			);
	},

	({ advertiseAddress, isDev, members }) =>
		!isDev &&
		isLoopback(advertiseAddress) &&
		members.some(({ Addr, Status }) => Status === aliveStatus && !isLoopback(Addr))
			? [
					failure(
						"advertise-loopback",
						`this agent advertises ${advertiseAddress}, a loopback address at which other machines cannot reach it`,
						"set -advertise to an address of this machine that the other machines can reach",
					),
				]
			: [],

	({ isAddressGone, advertiseAddress, node }) => {
		if (!isAddressGone) return [];
		const text = `this machine no longer has the address ${advertiseAddress}, which other machines use to reach its agent`;
		const advice =
			"restart the agent (with disco-edge: docker restart disco), so that it uses the new address. If -bind or -advertise specifies the old address, change it first";
		return [failure("address-gone", text, advice, about("node", node))];
	},

	({ keyrings }) =>
		keyrings
			.filter(
				({ installed, primary, memberCount }) => installed.some((count) => count < memberCount) || primary.length > 1,
			)
			.map(({ pool }) =>
				warning(
					"gossip-keys-differ",
					`the members of pool ${pool} do not all have the same gossip keys; an agent without the primary key loses contact`,
					"disco keyring -list shows how many members have each key. Install the primary key everywhere (-install), switch to it (-use), and only then remove the others (-remove)",
				),
			),
];

/** Returns the last line of an error that has one line per address. */
function lastReason(text: string): string {
	return (
		text
			.trim()
			.split("\n")
			.at(-1)
			?.replace(/^\s*\* /, "") ?? text
	);
}

function failedAgent(name: string): Finding {
	const advice = `start it again. If it is permanently gone: disco force-leave ${shellWord(name)}`;
	return failure("member-failed", `agent ${name} does not respond to the other agents`, advice, about("node", name));
}

/**
 * Reports a failed server that gossip has forgotten. It keeps its vote in Raft, but `force-leave` can no longer find
 * it.
 */
function forgottenServer(name: string): Finding {
	const advice = `start it again with its data directory. If it is permanently gone: disco cluster remove ${shellWord(name)}, or in an open cluster disco operator raft remove-peer`;
	return failure("server-failed", `server ${name} does not respond to the other agents`, advice, about("node", name));
}

function failedMembers(facts: Facts): readonly Finding[] {
	const { members, leader, servers, isOnEtcd } = facts;
	const voters = servers.filter(({ isVoter }) => isVoter);
	const hasQuorum =
		leader !== "" || voters.filter(({ isAlive }) => isAlive).length >= requiredServerCount(voters.length, facts);

	return members
		.filter(({ Status }) => Status === failedStatus)
		.flatMap(({ Name, Tags }) => {
			if (Tags["role"] !== "consul") return [failedAgent(Name)];

			// Without a quorum, `no-leader` lists the lost servers and the next step. Removing them would make things worse.
			if (!hasQuorum) return [];

			const restart =
				upgradeAdvice(Tags["id"] ?? "", members) ?? `start it again${isOnEtcd ? "" : " with its data directory"}`;
			const replace = `add a new server (${joinHint}) first, then run disco force-leave ${shellWord(Name)}`;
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
function duplicateNames({ members, nameConflicts }: Facts): readonly Finding[] {
	const byName = new Map<string, string[]>();
	for (const { Name, Addr, Port, Status } of members) {
		if (Status !== aliveStatus) continue;
		const key = Name.toLowerCase();
		byName.set(key, [...(byName.get(key) ?? []), `${Name} at ${Addr}:${Port}`]);
	}

	const shared = [...byName.values()].filter((all) => all.length > 1).map((all) => all.sort().join(" and "));
	const claimed = nameConflicts.map((each) => {
		const [name = "", ...addresses] = each.split(" ");
		return `${name} at ${addresses.join(" and ")}`;
	});

	return [...shared, ...claimed].map((agents) =>
		failure(
			"name-double",
			`two agents have the same name: ${agents}; only one of them is in the catalog`,
			"give each agent a unique name (-node)",
		),
	);
}
