import type { MetricTable } from "../../../lib/metrics/index.ts";

/**
 * All metrics of an agent. Names are those of Consul where they mean the same. Labels have few and fixed values: never the name of a service, a
 * key, an address or a token.
 */
export const agentMetrics = {
	"acl.tokens.expiring": { type: "gauge", help: "Tokens that expire within 24 hours (servers)." },
	"acl.tokens.next_expiry": {
		type: "gauge",
		unit: "seconds",
		help: "Time until the next token expires; absent if none expires (servers).",
	},
	"agent.checks": { type: "gauge", help: "Health checks that are registered at this agent." },
	"agent.checks_failing": {
		type: "gauge",
		help: "Health checks of this agent with the status in the label status: warning or critical.",
	},
	"agent.https.cert.expiry": {
		type: "gauge",
		unit: "seconds",
		help: "Time until the certificate of the HTTPS API expires.",
	},
	"agent.requests_refused_total": {
		type: "counter",
		help: "Requests that were refused because the agent was overloaded.",
	},
	"agent.requests_waiting": {
		type: "gauge",
		help: "Requests that wait for their turn, because the agent is busy with others.",
	},
	"agent.services": { type: "gauge", help: "Services that are registered at this agent." },
	"agent.tls.cert.expiry": {
		type: "gauge",
		unit: "seconds",
		help: "Time until the certificate for connections between agents expires.",
	},
	"api.http": {
		type: "summary",
		unit: "milliseconds",
		help: "Time to serve HTTP requests, by method and by path without names.",
	},
	"autopilot.failure_tolerance": { type: "gauge", help: "Servers that may fail without an outage (leader)." },
	"autopilot.healthy": { type: "gauge", help: "1 if all servers are healthy (leader)." },
	"autopilot.lost_servers": {
		type: "gauge",
		help: "Failed servers that autopilot removed, and that have neither returned nor been forgotten (servers).",
	},
	"backup.age": {
		type: "gauge",
		unit: "seconds",
		help: "Age of the newest good backup on any server that is alive; without one, the time since this server started (servers with backups).",
	},
	"backup.failing": {
		type: "gauge",
		help: "1 if this server leads, and failed to save its last backup or to run backup.command.",
	},
	"backup.interval": { type: "gauge", unit: "seconds", help: "Time between two backups (servers with backups)." },
	"catalog.deregister": {
		type: "summary",
		unit: "milliseconds",
		help: "Time to remove an entry from the catalog (leader).",
	},
	"catalog.register": {
		type: "summary",
		unit: "milliseconds",
		help: "Time to write an entry to the catalog (leader).",
	},
	"client.rpc": { type: "counter", help: "Calls of this agent to the servers (client agents)." },
	"client.rpc.exceeded": {
		type: "counter",
		help: "Calls that a server refused because it was overloaded (client agents).",
	},
	"client.rpc.failed": { type: "counter", help: "Calls to the servers that failed for other reasons (client agents)." },
	disco_propagation_seconds: {
		type: "histogram",
		unit: "seconds",
		help: "Time of each step of a change of a service, in the label step, and from the first to the last one as total (leader).",
	},
	"dns.dropped_total": { type: "counter", help: "DNS questions that the rate limit refused." },
	"dns.stale_total": { type: "counter", help: "DNS answers from a server that had no recent contact with the leader." },
	"etcd.database_bytes": { type: "gauge", unit: "bytes", help: "Size of etcd's database (servers on etcd)." },
	"etcd.no_space": { type: "gauge", help: "1 if etcd refuses writes because its quota is used up (servers on etcd)." },
	"etcd.reachable": { type: "gauge", help: "1 if etcd answers (servers on etcd)." },
	"etcd.snapshot_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Size of the newest snapshot in etcd (servers on etcd).",
	},
	"kvs.apply": { type: "summary", unit: "milliseconds", help: "Time to write a key (leader)." },
	"memberlist.health.score": { type: "gauge", help: "Health of this agent's gossip; 0 is healthy, 8 is worst." },
	"memberlist.lateness_max_ms": {
		type: "gauge",
		unit: "milliseconds",
		help: "Longest delay of a gossip timer in the last minute.",
	},
	"memberlist.probes": { type: "counter", help: "Gossip probes that this agent sent." },
	"memberlist.probes_failed": { type: "counter", help: "Gossip probes without an answer." },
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
		help: "Time until the certificate of the datacenter's CA expires (servers).",
	},
	problems: {
		type: "gauge",
		help: "Problems with the code in the label code; absent for a code without problems (leader, and servers without one).",
	},
	"raft.applied_index": { type: "gauge", help: "Index of the last entry that this server has applied." },
	"raft.apply": { type: "counter", help: "Writes that this server has proposed as the leader." },
	"raft.can_write": {
		type: "gauge",
		help: "0 if this server cannot write, because its disk is full or has failed, or because of etcd.",
	},
	"raft.commitTime": {
		type: "summary",
		unit: "milliseconds",
		help: "Time until a write is stored by a quorum and applied (leader).",
	},
	"raft.disk_free_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Free space on the disk of the log (servers with their own log).",
	},
	"raft.last_index": { type: "gauge", help: "Index of the last entry in this server's log." },
	"raft.leader.lastContact": {
		type: "summary",
		unit: "milliseconds",
		help: "Time for which the answer of a follower is overdue (leader).",
	},
	"raft.leader_changes": { type: "gauge", help: "Changes of the leader in the last ten minutes." },
	"raft.leader_contact_ms": {
		type: "gauge",
		unit: "milliseconds",
		help: "Time since the last message from the leader; 0 on the leader.",
	},
	"raft.known_leader": { type: "gauge", help: "1 if this server knows a leader." },
	"raft.peers": { type: "gauge", help: "Servers in the Raft configuration." },
	"raft.pending": { type: "gauge", help: "Writes that are not decided yet." },
	"raft.state.candidate": { type: "counter", help: "Times that this server began an election." },
	"raft.state.follower": { type: "counter", help: "Times that this server became a follower." },
	"raft.state.leader": { type: "counter", help: "Times that this server became the leader." },
	"raft.thread.fsm.saturation": {
		type: "summary",
		help: "The same as the next one, because one thread does both jobs (servers).",
	},
	"raft.thread.main.saturation": {
		type: "summary",
		help: "Part of the time in which the main thread is busy, from 0 to 1 (servers).",
	},
	"rpc.request": { type: "counter", help: "Calls that this server has received from other agents." },
	"rpc.queries_blocking": { type: "gauge", help: "Blocking queries that wait at this server." },
	"runtime.alloc_bytes": { type: "gauge", unit: "bytes", help: "Memory in use by JavaScript objects." },
	"runtime.cpu_seconds": { type: "counter", unit: "seconds", help: "CPU time of the agent." },
	"runtime.event_loop_delay_max_ms": {
		type: "gauge",
		unit: "milliseconds",
		help: "Longest time for which the main thread was blocked in the last minute. Sampling begins with the first scrape.",
	},
	"runtime.event_loop_delay_p99_ms": {
		type: "gauge",
		unit: "milliseconds",
		help: "99th percentile of the time for which the main thread was blocked.",
	},
	"runtime.gc_pause_ms": { type: "summary", unit: "milliseconds", help: "Pauses for garbage collection." },
	"runtime.gc_pause_ns": { type: "summary", help: "Pauses for garbage collection, in nanoseconds." },
	"runtime.total_gc_pause_ns": { type: "gauge", help: "Sum of all pauses for garbage collection, in nanoseconds." },
	"runtime.total_gc_runs": { type: "gauge", help: "Garbage collections since the start." },
	"runtime.sys_bytes": { type: "gauge", unit: "bytes", help: "Memory of the process." },
	"runtime.uptime_seconds": { type: "gauge", unit: "seconds", help: "Time since the start of the process." },
	"serf.member.failed": { type: "counter", help: "Agents that were found to have failed." },
	"serf.member.flap": { type: "counter", help: "Agents that came back within a minute after a failure." },
	"serf.member.join": { type: "counter", help: "Agents that joined, or came back after a failure." },
	"serf.member.left": { type: "counter", help: "Agents that left or were removed." },
	"server.isLeader": { type: "gauge", help: "1 if this server is the leader." },
	"session.apply": { type: "summary", unit: "milliseconds", help: "Time to create or end a session (leader)." },
	"session_ttl.active": { type: "gauge", help: "Sessions that end unless they are renewed (servers)." },
	"state.checks_failing": {
		type: "gauge",
		help: "Health checks of the datacenter with the status in the label status: warning or critical (servers).",
	},
	"state.kv_entries": { type: "gauge", help: "Keys in the datacenter (servers)." },
	"state.nodes": { type: "gauge", help: "Nodes in the catalog (servers)." },
	"state.protected_services": {
		type: "gauge",
		help: "Services whose last healthy instances stay in answers, because most failed within a minute (servers).",
	},
	"state.quota_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Size above which the leader refuses writes that grow the state (servers).",
	},
	"state.service_instances": { type: "gauge", help: "Instances of services in the catalog (servers)." },
	"state.services": { type: "gauge", help: "Different services in the catalog (servers)." },
	"state.size_bytes": {
		type: "gauge",
		unit: "bytes",
		help: "Estimated memory of the state, which counts against its quota (servers).",
	},
	"txn.apply": { type: "summary", unit: "milliseconds", help: "Time to apply a transaction (leader)." },
	"verdict.ok": {
		type: "gauge",
		help: "1 if the cluster has no problem, otherwise 0 (leader, and servers without one).",
	},
	version: { type: "gauge", help: "Always 1; the label version has the agent's version." },
} as const satisfies MetricTable;

export type AgentMetricName = keyof typeof agentMetrics;
