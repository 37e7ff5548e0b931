import type { Facts } from "../facts.ts";
import { type Finding, warning } from "../finding.ts";

/** Rules about answers that are missing or incomplete. Without them, the other rules would see no fault. */
export const unknownRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	// Without a leader, NO_LEADER is the cause.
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
						"TOKEN_LIMITED",
						"the token may not read all nodes and services, so the health of the others is unknown",
						'use a token with node_prefix "" and service_prefix "" set to read',
					),
				]
			: [],
];
