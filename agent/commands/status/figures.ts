import type { Facts } from "../doctor/facts.ts";
import { quorumOf } from "../doctor/rules/server-rules.ts";

const memberStatus = { alive: 1, left: 3, failed: 4 } as const;

/** Returns how many servers may fail before nothing can be written. */
export function failureTolerance(facts: Facts): number {
	const { servers, leader } = facts;
	const voters = servers.filter(({ isVoter }) => isVoter);
	if (leader === "") return 0;
	return Math.max(0, voters.filter(({ isAlive }) => isAlive).length - quorumOf(voters.length, facts));
}

export function membersIn({ members }: Facts, wanted: keyof typeof memberStatus): readonly string[] {
	return members.filter(({ Status }) => Status === memberStatus[wanted]).map(({ Name }) => Name);
}
