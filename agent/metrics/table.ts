import type { MetricTable } from "../../lib/metrics/index.ts";

/**
 * All metrics of an agent. A metric that means the same as one of Consul's has Consul's name. Labels have a small,
 * fixed set of values: never a service name, key, address or token. Users see each help text on its own, so it must say
 * which agents report the metric.
 */
export const agentMetrics = {
	"acl.tokens.expiring": { type: "gauge", help: "Tokens that expire within 24 hours. Reported only by servers." },
	"acl.tokens.next_expiry": {
		type: "gauge",
		unit: "seconds",
		help: "Time until the next token expires; absent if no token expires. Reported only by servers.",
	},
	"agent.checks": { type: "gauge", help: "Health checks registered with this agent." },
	"agent.checks_failing": {
		type: "gauge",
		help: "This agent's failing health checks, by status: warning or critical.",
	},
	"agent.https.cert.expiry": {
		type: "gauge",
		unit: "seconds",
		help: "Time until the certificate of the HTTPS API expires.",
	},
	"agent.requests_refused_total": {
		type: "counter",
		help: "Requests rejected because the agent was overloaded.",
	},
	"agent.requests_waiting": {
		type: "gauge",
		help: "Requests that are queued because the agent is busy.",
	},
	"agent.services": { type: "gauge", help: "Services registered with this agent." },
	"agent.tls.cert.expiry": {
		type: "gauge",
		unit: "seconds",
		help: "Time until the certificate for connections between agents expires.",
	},
	"api.http": {
		type: "summary",
		unit: "milliseconds",
		help: "Time to serve HTTP requests, by method and path pattern. Includes the wait of blocking queries, and that of `v1_disco_announce`, which is up to 25 seconds.",
	},
	"autopilot.failure_tolerance": {
		type: "gauge",
		help: "Servers that can fail without an outage. Reported only by the leader.",
	},
	"autopilot.healthy": { type: "gauge", help: "1 if all servers are healthy. Reported only by the leader." },
	"autopilot.lost_servers": {
		type: "gauge",
		help: "Failed servers that autopilot removed, and that have neither returned nor been forgotten. Reported only by servers.",
	},
	"backup.age": {
		type: "gauge",
		unit: "seconds",
		help: "Age of the newest good backup on any live server; if there is no backup, the time since this server started. Reported only by servers with backups enabled.",
	},
	"backup.failing": {
		type: "gauge",
		help: "1 if this server is the leader and failed to save its last backup or to run backup.command. Reported only by servers with backups enabled.",
	},
	"backup.interval": {
		type: "gauge",
		unit: "seconds",
		help: "Configured interval between backups. Reported only by servers with backups enabled.",
	},
	"catalog.deregister": {
		type: "summary",
		unit: "milliseconds",
		help: "Time to remove an entry from the catalog. Reported only by the leader.",
	},
	"catalog.register": {
		type: "summary",
		unit: "milliseconds",
		help: "Time to write an entry to the catalog. Reported only by the leader.",
	},
	"client.rpc": { type: "counter", help: "Calls from this agent to the servers. Reported only by client agents." },
	"client.rpc.exceeded": {
		type: "counter",
		help: "Calls that a server rejected because it was overloaded. Reported only by client agents.",
	},
	"client.rpc.failed": {
		type: "counter",
		help: "Calls to the servers that failed for a reason other than overload. Reported only by client agents.",
	},
	disco_propagation_seconds: {
		type: "histogram",
		unit: "seconds",
		help: "Time to propagate a service change, by step; the step named total covers all steps. Reported only by the leader.",
	},
	"dns.dropped_total": { type: "counter", help: "DNS queries rejected by the rate limit." },
	"dns.stale_total": { type: "counter", help: "DNS answers from a server that had no recent contact with the leader." },
	"etcd.database_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Size of etcd's database. Reported only by servers that use etcd.",
	},
	"etcd.no_space": {
		type: "gauge",
		help: "1 if etcd rejects writes because its quota is used up. Reported only by servers that use etcd.",
	},
	"etcd.reachable": { type: "gauge", help: "1 if etcd is reachable. Reported only by servers that use etcd." },
	"etcd.snapshot_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Size of the newest snapshot in etcd. Reported only by servers that use etcd.",
	},
	"kvs.apply": { type: "summary", unit: "milliseconds", help: "Time to write a key. Reported only by the leader." },
	"memberlist.health.score": { type: "gauge", help: "Health of this agent's gossip; 0 is healthy, 8 is worst." },
	"memberlist.lateness_max_ms": {
		type: "gauge",
		unit: "milliseconds",
		help: "Longest delay of a gossip timer in the last minute.",
	},
	"memberlist.probes": { type: "counter", help: "Gossip probes that this agent sent." },
	"memberlist.probes_failed": { type: "counter", help: "Gossip probes that got no reply." },
	"memberlist.refutations": {
		type: "counter",
		help: "Times that other members suspected this agent or declared it dead.",
	},
	members: { type: "gauge", help: "Members of the gossip pool in any state." },
	"members.clients": { type: "gauge", help: "Client agents that are alive." },
	"members.failed": { type: "gauge", help: "Agents that have failed." },
	"members.servers": { type: "gauge", help: "Servers that are alive." },
	"mesh.active-root-ca.expiry": {
		type: "gauge",
		unit: "seconds",
		help: "Time until the certificate of the datacenter's CA expires. Reported only by servers.",
	},
	problems: {
		type: "gauge",
		help: "Current problems, by code; absent for a code with no problems. Reported only by the leader, or by servers that have no leader.",
	},
	"raft.applied_index": { type: "gauge", help: "Index of the last entry that this server has applied." },
	"raft.apply": { type: "counter", help: "Writes that this server has proposed as the leader." },
	"raft.can_write": {
		type: "gauge",
		help: "0 if this server cannot write, because its disk is full or has failed, or because etcd is full or unreachable; otherwise 1.",
	},
	"raft.commitTime": {
		type: "summary",
		unit: "milliseconds",
		help: "Time until a write is stored by a quorum and applied. Reported only by the leader.",
	},
	"raft.disk_free_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Free space on the disk that holds the Raft log. Reported only by servers that store their log on disk.",
	},
	"raft.last_index": { type: "gauge", help: "Index of the last entry in this server's log." },
	"raft.leader.lastContact": {
		type: "summary",
		unit: "milliseconds",
		help: "How long a follower's reply is overdue. Reported only by the leader.",
	},
	"raft.leader_changes": { type: "gauge", help: "Leader changes in the last ten minutes. Reported only by servers." },
	"raft.leader_contact_ms": {
		type: "gauge",
		unit: "milliseconds",
		help: "Time since the last message from the leader; 0 on the leader.",
	},
	"raft.known_leader": { type: "gauge", help: "1 if this server has a known leader." },
	"raft.peers": { type: "gauge", help: "Servers in the Raft configuration. Reported only by servers." },
	"raft.pending": { type: "gauge", help: "Writes that are still in progress. Reported only by servers." },
	"raft.state.candidate": { type: "counter", help: "Times that this server started an election." },
	"raft.state.follower": { type: "counter", help: "Times that this server became a follower." },
	"raft.state.leader": { type: "counter", help: "Times that this server became the leader." },
	"raft.thread.fsm.saturation": {
		type: "summary",
		help: "Fraction of the time that the main thread, which also applies log entries, is busy, from 0 to 1. Reported only by servers.",
	},
	"raft.thread.main.saturation": {
		type: "summary",
		help: "Fraction of the time that the main thread is busy, from 0 to 1. Reported only by servers.",
	},
	"rpc.request": { type: "counter", help: "Calls that this server has received from other agents." },
	"rpc.queries_blocking": { type: "gauge", help: "Blocking queries waiting on this server." },
	"runtime.alloc_bytes": { type: "gauge", unit: "bytes", help: "Memory in use by JavaScript objects." },
	"runtime.cpu_seconds": { type: "counter", unit: "seconds", help: "CPU time of the agent." },
	"runtime.event_loop_delay_max_ms": {
		type: "gauge",
		unit: "milliseconds",
		help: "Longest time that the main thread was blocked in the last minute. Sampling begins with the first scrape.",
	},
	"runtime.event_loop_delay_p99_ms": {
		type: "gauge",
		unit: "milliseconds",
		help: "99th percentile of the time that the main thread was blocked.",
	},
	"runtime.gc_pause_ms": { type: "summary", unit: "milliseconds", help: "Pauses for garbage collection." },
	"runtime.gc_pause_ns": { type: "summary", help: "Pauses for garbage collection, in nanoseconds." },
	"runtime.total_gc_pause_ns": { type: "gauge", help: "Sum of all pauses for garbage collection, in nanoseconds." },
	"runtime.total_gc_runs": { type: "gauge", help: "Garbage collections since the process started." },
	"runtime.sys_bytes": { type: "gauge", unit: "bytes", help: "Resident memory of the process." },
	"runtime.uptime_seconds": { type: "gauge", unit: "seconds", help: "Time since the process started." },
	"serf.member.failed": { type: "counter", help: "Agents that were found to have failed." },
	"serf.member.flap": { type: "counter", help: "Agents that came back within a minute after a failure." },
	"serf.member.join": { type: "counter", help: "Agents that joined, or came back after a failure." },
	"serf.member.left": { type: "counter", help: "Agents that left or were removed." },
	"server.isLeader": { type: "gauge", help: "1 if this server is the leader." },
	"session.apply": {
		type: "summary",
		unit: "milliseconds",
		help: "Time to create or destroy a session. Reported only by the leader.",
	},
	"session_ttl.active": {
		type: "gauge",
		help: "Sessions that expire unless they are renewed. Reported only by servers.",
	},
	"state.checks_failing": {
		type: "gauge",
		help: "Failing health checks in the datacenter, by status: warning or critical. Reported only by servers.",
	},
	"state.kv_entries": { type: "gauge", help: "Keys in the datacenter. Reported only by servers." },
	"state.nodes": { type: "gauge", help: "Nodes in the catalog. Reported only by servers." },
	"state.protected_services": {
		type: "gauge",
		help: "Services whose last healthy instances are kept in query results, because most instances failed within a minute. Reported only by servers.",
	},
	"state.quota_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Size above which the leader rejects writes that grow the state. Reported only by servers.",
	},
	"state.service_instances": { type: "gauge", help: "Service instances in the catalog. Reported only by servers." },
	"state.services": { type: "gauge", help: "Distinct services in the catalog. Reported only by servers." },
	"state.size_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Estimated memory used by the state, which counts against its quota. Reported only by servers.",
	},
	"txn.apply": {
		type: "summary",
		unit: "milliseconds",
		help: "Time to apply a transaction. Reported only by the leader.",
	},
	"verdict.ok": {
		type: "gauge",
		help: "1 if the cluster has no problems, otherwise 0. Reported only by the leader, or by servers that have no leader.",
	},
	version: { type: "gauge", help: "Always 1; the version label holds the agent's version." },
} as const satisfies MetricTable;

export type AgentMetricName = keyof typeof agentMetrics;
