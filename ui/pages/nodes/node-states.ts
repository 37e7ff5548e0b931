import type { BriefNodeSummary } from "../../../protocol/api/index.ts";
import type { State } from "../../health.ts";
import type { LostServerInfo } from "../../situation.ts";

export interface NodeState {
	readonly name: string;
	readonly address: string;
	readonly state: State;
	readonly reason: string;
	readonly changedAt: number | undefined;
	/** Whether the node is a server that has stopped responding. */
	readonly isLost: boolean;
	/** Undefined for a lost server that has left the catalog. */
	readonly summary?: BriefNodeSummary;
}

/** Returns the state of each node in the catalog, followed by the lost servers that are no longer in the catalog. */
export function buildNodeStates(
	summaries: readonly BriefNodeSummary[],
	lost: readonly LostServerInfo[],
): readonly NodeState[] {
	const present = summaries.map((summary): NodeState => {
		const { Node: name, Address: address, Reason: reason, ChangedAt: changed } = summary;
		const state = summary.Starting ? "starting" : summary.Status;
		const isLost = lost.some((server) => server.name === name);
		const changedAt = changed === undefined ? undefined : Date.parse(changed);
		const node = { name, address, changedAt, summary, isLost };
		// Maintenance does not excuse a server from the quorum.
		if (isLost && state === "maintenance")
			return { ...node, state: "critical", reason: "Stopped responding while in maintenance" };
		return { ...node, state, reason };
	});

	const removed = lost
		.filter((server) => !present.some(({ name }) => name === server.name))
		.map(
			({ name, address, sinceMs }): NodeState => ({
				name,
				address: address.replace(/:\d+$/, ""),
				state: "critical",
				reason: "Stopped responding",
				changedAt: sinceMs,
				isLost: true,
			}),
		);

	return [...present, ...removed];
}
