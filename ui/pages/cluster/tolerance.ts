import type { AutopilotState } from "../../../protocol/api/index.ts";

/** Describes how many servers can fail. */
export function formatFailureTolerance({ FailureTolerance: count }: Pick<AutopilotState, "FailureTolerance">): string {
	return `Failure tolerance: ${count === 0 ? "none" : count === 1 ? "1 server" : `${count} servers`}`;
}

/** Describes what a server failure would mean, and what to do about it. */
export function toleranceAdvice({
	FailureTolerance: tolerance,
	Servers: servers,
	Voters: voters,
}: AutopilotState): string {
	if (tolerance > 0) {
		return `The cluster keeps working if ${tolerance === 1 ? "one server fails" : `${tolerance} servers fail`}.`;
	}

	if (voters.length === 1)
		return "If this server fails, the cluster goes down. With two more, it can survive one failure.";

	const down = voters.flatMap((id) => (servers[id]?.Healthy === true ? [] : [servers[id]?.Name ?? id]));
	const quorum = Math.floor(voters.length / 2) + 1;
	const counts = `${voters.length - down.length} of ${voters.length} servers are healthy, and ${quorum} are needed`;
	if (down.length === 0) return `If one server fails, the cluster goes down: ${counts}. Add another server.`;

	const remedy = `Restart ${down.join(" and ")}, or remove ${down.length === 1 ? "it if it does" : "them if they do"} not return`;
	return `If another server fails, the cluster goes down: ${counts}. ${remedy}.`;
}

/** Returns how far a server's log is behind the leader's. */
export function describeLag(lastIndex: number, leaderIndex: number): string {
	const entries = leaderIndex - lastIndex;
	if (entries <= 0) return "up to date";
	return `${entries === 1 ? "1 entry" : `${entries.toLocaleString()} entries`} behind`;
}
