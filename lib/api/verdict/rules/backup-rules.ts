import {
	aliveServersByIncarnation,
	describeIncarnation,
	readIncarnation,
	type TaggedMember,
} from "../../incarnation.ts";
import { backupStateOf, isFromFuture, type VerdictOverview } from "../../index.ts";
import { describeDuration } from "../duration.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, warning } from "../finding.ts";

type PoolFacts = Pick<Facts, "node" | "members" | "leader">;

/**
 * A backup counts as old after two intervals plus this grace period, which allows for the time it takes to save one.
 */
const graceMs = 60_000;

function aliveMembers({ members }: PoolFacts) {
	return members.filter(({ Status }) => Status === 1);
}

/**
 * Returns the incarnation that the queried agent uses. If the token cannot see that agent, another member's incarnation
 * is used instead.
 */
export function ownIncarnation({ members, node }: Omit<PoolFacts, "leader">): number {
	return readIncarnation((members.find(({ Name }) => Name === node) ?? members[0])?.Tags ?? {});
}

/**
 * Returns the live servers that make backups, newest backup first. Other servers are ignored, because their files may
 * be lost.
 */
function listBackupServers(facts: PoolFacts, nowMs: number) {
	const own = ownIncarnation(facts);
	return aliveMembers(facts)
		.filter(({ Tags }) => readIncarnation(Tags) === own)
		.flatMap(({ Name: name, Addr: host, Tags: tags }) => {
			const state = backupStateOf(tags);
			if (state === undefined) return [];

			const leads = [`${host}:${tags["port"]}`, `[${host}]:${tags["port"]}`].includes(facts.leader);
			return [{ ...state, name, leads, newestMs: isFromFuture(state.newestMs, nowMs) ? 0 : state.newestMs }];
		})
		.toSorted((a, b) => b.newestMs - a.newestMs);
}

export function backupOverview(facts: PoolFacts, nowMs: number): Pick<VerdictOverview, "MakesBackups" | "Backup"> {
	const [newest] = listBackupServers(facts, nowMs);
	if (newest === undefined || newest.newestMs === 0) return { MakesBackups: newest !== undefined, Backup: null };

	const ageSeconds = Math.max(0, Math.round((nowMs - newest.newestMs) / 1000));
	return {
		MakesBackups: true,
		Backup: { Node: newest.name, Time: new Date(newest.newestMs).toISOString(), AgeSeconds: ageSeconds },
	};
}

function backupProblems(facts: PoolFacts, nowMs: number): readonly Finding[] {
	const servers = listBackupServers(facts, nowMs);
	const [newest] = servers;
	if (newest === undefined) return [];

	const found = servers
		.filter(({ failed }) => failed !== "")
		.map(({ name, failed }) =>
			warning(
				"backup-failed",
				failed === "save"
					? `${name} failed to save a backup`
					: `backup.command failed on ${name}, so the newest backup exists only on that server`,
				`look for agent.backup in the log on ${name}; the server retries every minute`,
				about("node", name),
			),
		);

	const leader = servers.find(({ leads }) => leads);
	const ageMs = nowMs - newest.newestMs;
	// A leader without a backup saves one within seconds, or reports why it cannot.
	const isOld =
		newest.newestMs === 0
			? leader === undefined && facts.leader !== ""
			: ageMs > 2 * (leader ?? newest).intervalMs + graceMs;
	if (!isOld) return found;

	const text = newest.newestMs === 0 ? "no server has a backup" : `the newest backup is ${describeDuration(ageMs)} old`;
	const advice =
		leader === undefined
			? "only the leader saves backups; set backup { enabled = true } on every server"
			: `look for agent.backup in the log on ${leader.name}; disco snapshot save FILE saves one now`;
	return [...found, warning("backup-old", text, advice)];
}

function twoIncarnations(facts: PoolFacts): readonly Finding[] {
	const members = aliveMembers(facts).map(
		({ Name: name, Tags: tags }): TaggedMember => ({ name, status: "alive", tags }),
	);
	const alive = aliveServersByIncarnation(members);
	const own = ownIncarnation(facts);
	if ([...alive.keys()].every((each) => each === own)) return [];

	const countClients = (incarnation: number) =>
		members.filter(({ tags }) => tags["role"] !== "consul" && readIncarnation(tags) === incarnation).length;
	const groups = [...alive]
		.toSorted(([a], [b]) => a - b)
		.map(
			([each, names]) =>
				`${describeIncarnation(each)} (servers: ${names.join(", ")}; client agents: ${countClients(each)})`,
		);

	return [
		failure(
			"two-incarnations",
			`this cluster has servers with different data, because a backup was restored. Running: ${groups.join(" and ")}. This agent uses only ${describeIncarnation(own)}`,
			"save a snapshot of each incarnation, and stop the servers of the one that you do not want.\nClient agents move to a restored cluster when their own servers are gone, unless both ran side by side for two minutes; they never move back. Those that do not move have to join again (docs/operate/lost-machine.md#two-incarnations)",
		),
	];
}

export const backupRules = [twoIncarnations, backupProblems] as const;
