export { beginWithState } from "./begin-with-state.ts";
export { writeCommitFile } from "./commit-file.ts";
export type {
	Configuration,
	ConfigurationChange,
	Peer,
	Rules,
	Server,
	Timings,
} from "./core/index.ts";
export { raftRules } from "./core/index.ts";
export { writeHardState } from "./hard-state.ts";
export {
	assertEntrySize,
	leadershipLost,
	logBusy,
	logClosed,
	logNotStarted,
	logUnavailable,
	noLeader,
	transferFailed,
} from "./log-errors.ts";
export { MemoryLog } from "./memory-log.ts";
export { paced } from "./paced.ts";
export { type ClusterView, RaftLog, type RaftLogOptions } from "./raft-log.ts";
export type { RaftTransport, StateStream } from "./raft-transport.ts";
export { countRecoveries } from "./recovery-terms.ts";
export type { Committed, ForeignSnapshot, LogState, ReplicatedLog, StateMachine } from "./replicated-log.ts";
export { entrySizeBytesMax, pendingBytesMax, pendingProposalsMax } from "./replicated-log.ts";
export { serveRaftStream } from "./serve-stream.ts";
export { readStoredServers } from "./stored-servers.ts";
export { StreamTransport } from "./stream-transport.ts";
