export { openSecretValue } from "../datacenter/index.ts";
export {
	readSnapshotContent,
	type SnapshotContent,
	savedServers,
	summarizeSnapshot,
	writeBackupArchive,
} from "../snapshot/index.ts";
export { banner } from "./banner.ts";
export { checkDefinitions } from "./definitions.ts";
export { type RecoveredServer, reachableServers, recoverServer } from "./recover-server.ts";
export { restoreCluster } from "./restore-cluster.ts";
export { catchSignals, runUntilStopped } from "./signals.ts";
export { type AgentDependencies, type RunningAgent, startAgent } from "./start-agent.ts";
