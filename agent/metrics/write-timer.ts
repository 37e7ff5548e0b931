import type { Metrics } from "../../lib/metrics/index.ts";
import type { Command } from "../fsm/index.ts";
import type { AgentMetricName } from "./table.ts";

/** Receives the time that each write took to become durable and be applied. */
export type WriteTimer = (kind: Command["kind"], elapsedMs: number) => void;

/** Maps command kinds to Consul's metrics. All other kinds are recorded only in `raft.commitTime`. */
const names: Readonly<Partial<Record<Parameters<WriteTimer>[0], AgentMetricName>>> = {
	register: "catalog.register",
	deregister: "catalog.deregister",
	kv: "kvs.apply",
	txn: "txn.apply",
	"session-create": "session.apply",
	"session-destroy": "session.apply",
};

/** Returns a function that records how long writes took. */
export function timeWrites(metrics: Metrics<AgentMetricName>): WriteTimer {
	const commitTime = metrics.sampler("raft.commitTime");
	const samplers = new Map(Object.entries(names).map(([kind, name]) => [kind, metrics.sampler(name)]));
	return (kind, elapsedMs) => {
		metrics.count("raft.apply");
		commitTime(elapsedMs);
		samplers.get(kind)?.(elapsedMs);
	};
}
