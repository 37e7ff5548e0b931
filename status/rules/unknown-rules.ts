import type { Facts } from "../facts.ts";
import { type Finding, warning } from "../finding.ts";

/** Running tools report within this time after their agent starts or a new leader is elected. */
const reportMsMax = 3_000;

/** Rules about data that is missing or incomplete. Without them, missing data would look like a healthy cluster. */
export const unknownRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	findFailedRequests,
	findLimitedToken,
	findRecentStart,
	findRemoteDatacenter,
];

export function findFailedRequests({ unanswered, leader }: Pick<Facts, "unanswered" | "leader">): readonly Finding[] {
	// Without a leader, requests are expected to fail, and the `no-leader` problem reports the cause.
	if (leader === "") return [];

	return unanswered.map(({ code, subject, error }) =>
		warning(code, `failed to read ${subject}: ${error}`, "try again; if this persists, check the agent's log"),
	);
}

function findLimitedToken({ isFiltered }: Facts): readonly Finding[] {
	if (!isFiltered) return [];

	const text = "the token cannot read all agents, nodes and services, so the health of the hidden ones is unknown";
	const advice = 'use a token with agent_prefix "", node_prefix "" and service_prefix "" set to read';
	return [warning("token-limited", text, advice)];
}

function findRecentStart({ startedAgoMs, leader }: Facts): readonly Finding[] {
	const hasJustStarted = startedAgoMs < reportMsMax && leader !== "";
	if (!hasJustStarted) return [];

	const text = "the agent or the leader has just started, so tools may not have reported yet";
	return [warning("starting", text, "try again in a moment")];
}

function findRemoteDatacenter({ isRemote, datacenter }: Facts): readonly Finding[] {
	if (!isRemote) return [];

	const text = `only the agents in ${datacenter} can check its disks, quota, backups and certificates`;
	return [warning("datacenter-remote", text, `run disco status on an agent in ${datacenter}`)];
}
