import {
	conditionTags,
	freeBytesMin,
	freeBytesWarning,
	memberStatus,
	stateWarningPercent,
} from "../../protocol/api/index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, warning } from "../finding.ts";

export const diskAdvice =
	"remove other files (old logs, images) or enlarge the disk. Do not remove files from the data directory";
const memoryAdvice =
	"delete keys or services, or restart the servers one at a time with more memory (docs/reference/limits.md#memory)";

/** Rules about the failures and memory usage that servers announce through gossip, where every agent can see them. */
export const conditionRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	findServerFailures,
	findLowDisks,
	findQuotaProblems,
];

function findServerFailures(facts: Facts): readonly Finding[] {
	return aliveServers(facts).flatMap(({ Name, Tags }) => {
		const found = describeServerFailure(Name, Tags[conditionTags.fault], facts);
		return found === undefined ? [] : { ...found, ...about("node", Name) };
	});
}

function findLowDisks(facts: Facts): readonly Finding[] {
	const servers = aliveServers(facts).filter(
		({ Name, Tags }) => Tags[conditionTags.disk] === "low" && !announcesFullDisk(facts, Name),
	);

	return servers.map(({ Name }) => {
		const text = `server ${Name} has about ${freeBytesWarning / 1024 ** 3} GiB or less left on its disk`;
		return { ...warning("disk-low", text, diskAdvice), ...about("node", Name) };
	});
}

/** Reports that the state (the data that servers keep in memory) is approaching its quota, or has reached it. */
function findQuotaProblems(facts: Facts): readonly Finding[] {
	const servers = aliveServers(facts);
	const percent = Math.max(0, ...servers.map(({ Tags }) => Number(Tags[conditionTags.state]) || 0));
	if (percent < stateWarningPercent) return [];

	// Every server holds the whole state, so the smallest quota is the one that matters.
	const [smallest] = servers
		.map(({ Name, Tags }) => ({ name: Name, bytes: Number(Tags[conditionTags.quota]) }))
		.filter(({ bytes }) => bytes > 0)
		.sort((a, b) => a.bytes - b.bytes);
	const size = smallest === undefined ? "" : ` (${Math.round(smallest.bytes / 1024 ** 2)} MiB on ${smallest.name})`;
	const quota = `its quota${size}`;

	if (percent >= 100) {
		const text = `the state has reached ${quota}, so the leader rejects writes that would grow it`;
		return [failure("state-full", text, memoryAdvice)];
	}
	return [warning("state-large", `the state uses more than ${percent}% of ${quota}`, memoryAdvice)];
}

function aliveServers({ members }: Pick<Facts, "members">): Facts["members"] {
	return members.filter(({ Tags, Status }) => Tags["role"] === "consul" && Status === memberStatus.alive);
}

/** Returns whether a server announces that its disk is full or nearly full. */
export function announcesFullDisk(facts: Pick<Facts, "members">, name: string): boolean {
	return aliveServers(facts).some(
		({ Name, Tags }) => Name === name && Tags[conditionTags.fault]?.startsWith("disk-") === true,
	);
}

/** Converts the failure that a server announces in its gossip tag (a `ServerFault`) into a finding. */
function describeServerFailure(
	name: string,
	announcedFailure: string | undefined,
	{ node, etcd, isLogStopped, leader }: Facts,
): Finding | undefined {
	if (announcedFailure === undefined) return undefined;

	if (announcedFailure === "disk-full")
		return failure("disk-full", `server ${name} cannot write: no space is left on its disk`, diskAdvice);
	if (announcedFailure === "disk-low")
		return failure(
			"disk-full",
			`server ${name} has less than ${freeBytesMin / 1024 ** 2} MiB left on its disk`,
			diskAdvice,
		);

	// If this is the queried server, more is known about it, so skip the failures that other rules report in detail: a
	// stopped log (when there is no leader) and etcd failures.
	const isReportedElsewhere = announcedFailure === "log-failed" ? isLogStopped && leader === "" : etcd !== undefined;
	if (name === node && isReportedElsewhere) return undefined;

	const advice = `run disco doctor on ${name} and check its log`;
	if (announcedFailure === "etcd-full")
		return failure("etcd-no-space", `server ${name} cannot write: etcd is out of space`, advice);
	if (announcedFailure === "etcd-unreachable")
		return failure(
			"etcd-unreachable",
			`server ${name} cannot write: etcd is not responding or is rejecting its requests`,
			advice,
		);

	return failure(
		"server-stopped",
		`server ${name} cannot write: it has stopped its replicated log`,
		"check the server's log for the cause, such as a read-only disk. Fix the cause, then restart the server with its data directory",
	);
}
