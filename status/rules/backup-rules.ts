import { describeDuration } from "../../lib/duration.ts";
import {
	aliveServersByIncarnation,
	describeIncarnation,
	readIncarnation,
	type TaggedMember,
} from "../../protocol/api/incarnation.ts";
import { backupStateOf, isFromFuture, memberStatus, type StatusOverview } from "../../protocol/api/index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, warning } from "../finding.ts";

/** The facts that come from the gossip pool, which are all that these rules need. */
type PoolFacts = Pick<Facts, "node" | "members" | "leader">;

/**
 * A backup counts as old after two intervals plus this grace period, which allows for the time it takes to save one.
 */
const graceMs = 60_000;

function aliveMembers({ members }: PoolFacts) {
	return members.filter(({ Status }) => Status === memberStatus.alive);
}

/**
 * Returns the cluster incarnation that the queried agent uses. (Restoring a cluster with `-restore-identity` creates a
 * new incarnation of it.) If the token cannot see that agent, the first member's incarnation is returned instead.
 */
export function findAgentIncarnation({ members, node }: Omit<PoolFacts, "leader">): number {
	const member = members.find(({ Name }) => Name === node) ?? members[0];
	return readIncarnation(member?.Tags ?? {});
}

/**
 * Returns the live servers of the agent's incarnation that make backups, newest backup first. Failed servers are
 * ignored, because their backup files may have been lost with them.
 */
function listBackupServers(facts: PoolFacts, nowMs: number) {
	const agentIncarnation = findAgentIncarnation(facts);
	return aliveMembers(facts)
		.filter(({ Tags }) => readIncarnation(Tags) === agentIncarnation)
		.flatMap(({ Name: name, Addr: host, Tags: tags }) => {
			const state = backupStateOf(tags);
			if (state === undefined) return [];

			const isLeader = [`${host}:${tags["port"]}`, `[${host}]:${tags["port"]}`].includes(facts.leader);
			// A timestamp in the future cannot be trusted, so it is treated as 0, which means that there is no backup.
			const newestMs = isFromFuture(state.newestMs, nowMs) ? 0 : state.newestMs;
			return [{ ...state, name, isLeader, newestMs }];
		})
		.toSorted((a, b) => b.newestMs - a.newestMs);
}

/** Returns whether any server makes backups, and the newest backup, for the status's overview. */
export function buildBackupOverview(facts: PoolFacts, nowMs: number): Pick<StatusOverview, "MakesBackups" | "Backup"> {
	const [newest] = listBackupServers(facts, nowMs);
	if (newest === undefined || newest.newestMs === 0) return { MakesBackups: newest !== undefined, Backup: null };

	const ageSeconds = Math.max(0, Math.round((nowMs - newest.newestMs) / 1000));
	return {
		MakesBackups: true,
		Backup: {
			Node: newest.name,
			Time: new Date(newest.newestMs).toISOString(),
			AgeSeconds: ageSeconds,
			HasCommand: newest.hasCommand,
		},
	};
}

/** Reports failed backups, and warns if the newest backup is too old. */
function findBackupProblems(facts: PoolFacts, nowMs: number): readonly Finding[] {
	const servers = listBackupServers(facts, nowMs);
	const [newest] = servers;
	if (newest === undefined) return [];

	const failureWarnings = servers
		.filter(({ failed: failedStep }) => failedStep !== "")
		.map(({ name, failed: failedStep }) =>
			warning(
				"backup-failed",
				failedStep === "save"
					? `${name} failed to save a backup`
					: `backup.command failed on ${name}, so the newest backup exists only on that server`,
				`look for agent.backup in the log on ${name}; the server retries every minute`,
				about("node", name),
			),
		);

	const leader = servers.find(({ isLeader }) => isLeader);
	const hasBackup = newest.newestMs !== 0;
	const ageMs = nowMs - newest.newestMs;
	const ageMsMax = 2 * (leader ?? newest).intervalMs + graceMs;

	// A leader with backups enabled saves its first one within seconds, or reports a failure. So having no backup at all
	// deserves a warning only if the cluster's leader has backups disabled.
	const leaderMakesNoBackups = leader === undefined && facts.leader !== "";
	const isOverdue = hasBackup ? ageMs > ageMsMax : leaderMakesNoBackups;
	if (!isOverdue) return failureWarnings;

	const text = hasBackup ? `the newest backup is ${describeDuration(ageMs)} old` : "no server has a backup";
	const advice =
		leader === undefined
			? "only the leader saves backups; set backup { enabled = true } on every server"
			: `look for agent.backup in the log on ${leader.name}; run disco snapshot save FILE to save one now`;
	return [...failureWarnings, warning("backup-old", text, advice)];
}

/** Reports live servers that belong to a different incarnation than the queried agent, and so have different data. */
function findConflictingIncarnations(facts: PoolFacts): readonly Finding[] {
	const members = aliveMembers(facts).map(
		({ Name: name, Tags: tags }): TaggedMember => ({ name, status: "alive", tags }),
	);
	const serversByIncarnation = aliveServersByIncarnation(members);
	const agentIncarnation = findAgentIncarnation(facts);
	if ([...serversByIncarnation.keys()].every((each) => each === agentIncarnation)) return [];

	const countClients = (incarnation: number) =>
		members.filter(({ tags }) => tags["role"] !== "consul" && readIncarnation(tags) === incarnation).length;
	const groups = [...serversByIncarnation]
		.toSorted(([a], [b]) => a - b)
		.map(
			([each, names]) =>
				`${describeIncarnation(each)} (servers: ${names.join(", ")}; client agents: ${countClients(each)})`,
		);

	return [
		failure(
			"two-incarnations",
			`this cluster has servers with different data, because a backup was restored. Running: ${groups.join(" and ")}. This agent uses only ${describeIncarnation(agentIncarnation)}`,
			"save a snapshot of each incarnation, and stop the servers of the incarnation that you do not want.\nClient agents move to a restored cluster when their own servers are gone, unless both clusters ran side by side for two minutes. They never move back. Agents that do not move have to join again (docs/reference/recovery.md#two-incarnations)",
		),
	];
}

export const backupRules = [findConflictingIncarnations, findBackupProblems] as const;
