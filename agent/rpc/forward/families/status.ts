import { formatDuration } from "../../../../lib/duration.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { Endpoints, StatusEndpoints } from "../../../endpoints/index.ts";
import type { LogState } from "../../../raft/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import type { Caller } from "../caller.ts";
import type { RecoveryReport } from "../request-recoveries.ts";

const nonBlockingRead = { isRead: true, waitMs: 0 };

/** Returns status endpoints that send each call to a server. */
export function statusClient(caller: Caller): StatusEndpoints {
	const buildArgument = (datacenter = caller.datacenter) => ({
		...methods.leader.argument.zero,
		Datacenter: datacenter || caller.datacenter,
	});

	return {
		leader: (datacenter) => caller.call(methods.leader, buildArgument(datacenter), nonBlockingRead),
		peers: async (datacenter) => (await caller.call(methods.peers, buildArgument(datacenter), nonBlockingRead)) ?? [],
	};
}

/** Returns the RPC methods through which each server reports its own view of the cluster. */
export function statusServed(
	{ status }: Endpoints,
	{
		logState,
		raftServers,
		recoveries,
		removedAgents,
		nowMs,
	}: {
		readonly logState?: () => LogState;
		readonly raftServers?: () => readonly string[];
		readonly recoveries?: (callerId: string) => RecoveryReport | undefined;
		readonly removedAgents?: () => readonly string[];
		readonly nowMs?: () => number;
	},
): ServedMethod[] {
	return [
		bindHandler(methods.ping, async () => ({})),
		bindHandler(methods.leader, ({ Datacenter }) => status.leader(Datacenter)),
		bindHandler(methods.raftStats, async () => {
			if (logState === undefined) throw new DiscoError("LOG_CLOSED", "this server has no Raft log");
			const { role, lastContactMs, term, appliedIndex } = logState();
			if (role === "stopped" || role === "failed") throw new DiscoError("LOG_CLOSED", "this server's log has stopped");
			return { LastContact: formatDuration(lastContactMs), LastTerm: term, LastIndex: appliedIndex };
		}),
		bindHandler(methods.peers, async ({ Datacenter }) => status.peers(Datacenter)),
		bindHandler(methods.raftServers, async () => raftServers?.() ?? []),
		bindHandler(methods.recoveries, async ({ ID }) => {
			const report = recoveries?.(ID);
			if (report === undefined) throw new DiscoError("LOG_CLOSED", "this server has no Raft log");
			return { ID: report.id, Count: report.recoveryCount, ListsCaller: report.listsCaller };
		}),
		bindHandler(methods.removedAgents, async () => removedAgents?.() ?? []),
		bindHandler(methods.clock, async () => {
			if (nowMs === undefined) throw new DiscoError("CLOCK_MISSING", "this server does not report its time");
			return { NowMs: nowMs() };
		}),
	];
}
