import type { Facts } from "../facts.ts";
import { type Found, warning } from "../found.ts";

/** Tools that run report within this time after their agent has started, or after another server has begun to lead. */
const reportMsMax = 3_000;

/** Rules about answers that are missing or incomplete. Without them, the other rules would see no fault. */
export const unknownRules: readonly ((facts: Facts) => readonly Found[])[] = [
	// Without a leader, no-leader is the cause.
	({ unanswered, leader }) =>
		leader === ""
			? []
			: unanswered.map(({ code, subject, error }) =>
					warning(code, `failed to read ${subject}: ${error}`, "try again; if it lasts, look at the agent's log"),
				),
	({ isFiltered }) =>
		isFiltered
			? [
					warning(
						"token-limited",
						"the token may not read all agents, nodes and services, so the health of the others is unknown",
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
						`only the agents of ${datacenter} know its disks, quota, backups and certificates`,
						`run disco status at an agent of ${datacenter}`,
					),
				]
			: [],
];
