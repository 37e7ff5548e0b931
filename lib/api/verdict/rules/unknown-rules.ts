import type { Facts } from "../facts.ts";
import { type Finding, warning } from "../finding.ts";

/** Running tools report within this time after their agent starts or a new leader is elected. */
const reportMsMax = 3_000;

/** Rules about data that is missing or incomplete. Without them, missing data would look like a healthy cluster. */
export const unknownRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	// Without a leader, `no-leader` reports the cause.
	({ unanswered, leader }) =>
		leader === ""
			? []
			: unanswered.map(({ code, subject, error }) =>
					warning(code, `failed to read ${subject}: ${error}`, "try again; if this persists, check the agent's log"),
				),

	({ isFiltered }) =>
		isFiltered
			? [
					warning(
						"token-limited",
						"the token cannot read all agents, nodes and services, so the health of the hidden ones is unknown",
						'use a token with agent_prefix "", node_prefix "" and service_prefix "" set to read',
					),
				]
			: [],

	({ startedAgoMs, leader }) =>
		startedAgoMs < reportMsMax && leader !== ""
			? [
					warning(
						"starting",
						"the agent or the leader has just started, so tools may not have reported yet",
						"try again in a moment",
					),
				]
			: [],

	({ isRemote, datacenter }) =>
		isRemote
			? [
					warning(
						"datacenter-remote",
						`only the agents in ${datacenter} can check its disks, quota, backups and certificates`,
						`run disco status on an agent in ${datacenter}`,
					),
				]
			: [],
];
