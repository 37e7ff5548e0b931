import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Network } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock, nodeDisk, nodeRandom, sha256 } from "../../lib/node/index.ts";
import { ownMemory } from "../../lib/start/heap.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { Leadership } from "../endpoints/index.ts";
import { type CommandResult, stateMachine } from "../fsm/index.ts";
import { MemoryLog, type Peer, type ReplicatedLog } from "../raft/index.ts";
import { StateStore } from "../state/index.ts";
import { logBytesOf } from "./capacity/budget.ts";
import { requireRoomForSnapshots } from "./capacity/memory-guard.ts";
import { type EtcdEngine, etcdEngine, type RaftEngine, raftEngine } from "./cluster/index.ts";

/** A server's state with the log that changes it. */
export interface StateEngine {
	readonly store: StateStore;
	readonly log: ReplicatedLog<CommandResult>;
	/** Absent if the state is in memory: this server then always leads. */
	readonly leadership?: Leadership;
	/** Present if the servers replicate the log themselves. */
	readonly raft?: RaftEngine;
	/** Present if the log is in etcd. */
	readonly etcd?: EtcdEngine;
}

const wakeSlices = (slice: () => void) => void setImmediate(slice);

/**
 * Returns this server's engine, which still has to be started: in memory with `-dev`, in etcd if it is configured, otherwise Raft, even for a
 * single server. Fails with `MEMORY_FULL`, `RESTORE_INCOMPLETE`, `RESTORE_REFUSED`, `TLS_FILE_INVALID` or `PASSWORD_FILE_INVALID`.
 */
export async function openEngine(
	config: RuntimeConfig,
	self: Peer,
	parts: {
		readonly network: Network;
		readonly logger: Logger;
		/** Called when this agent has to stop, because a newer version wrote data that this one cannot read. */
		readonly onNewerData: () => void;
	},
): Promise<StateEngine> {
	const { network, logger, onNewerData } = parts;
	const common = { self, clock: nodeClock, random: nodeRandom, logger, onNewerData, wakeSlices, hashSecret: sha256 };
	if (config.engine !== undefined) {
		const { engine, cluster, datacenter } = config;
		checkOwnLog(config, logger);
		const etcd = await etcdEngine({ ...common, config: engine, cluster, datacenter });
		return { store: etcd.store, log: etcd.log, leadership: etcd.leadership, etcd };
	}
	if (config.dev || config.dataDir === "") return memoryEngine();
	if (config.identity?.founding?.isRestoring === true)
		throw new DiscoError(
			"RESTORE_INCOMPLETE",
			`the data in ${config.dataDir} is incomplete, because disco cluster init -restore=FILE was interrupted; run it again`,
		);
	const dir = join(config.dataDir, "raft");
	const memory = ownMemory();
	requireRoomForSnapshots(dir, memory);
	const engine = raftEngine({
		...common,
		config: config.cluster,
		dir,
		logBytes: logBytesOf(memory),
		disk: nodeDisk,
		network,
	});
	return { store: engine.store, log: engine.log, leadership: engine.leadership, raft: engine };
}

/** Reports a state in the data folder that a server with another engine does not use. Fails with `RESTORE_REFUSED` if it has just been restored. */
function checkOwnLog({ dataDir, identity }: RuntimeConfig, logger: Logger): void {
	const dir = join(dataDir, "raft");
	if (dataDir === "" || !existsSync(dir)) return;
	// A new cluster has such a folder before its first start only if it begins with a snapshot.
	if (identity?.founding !== undefined && identity.stage === undefined)
		throw new DiscoError(
			"RESTORE_REFUSED",
			`-restore does not write to etcd (engine); remove ${dataDir}, run the command without -restore, and then disco snapshot restore`,
		);
	logger.warn(
		`${dir} has the state of a server with its own log, which is not used, because the state is in etcd; docs/operate/etcd-engine.md describes how to move it`,
	);
}

/** Returns an engine that keeps the state only in memory (`-dev`). */
export function memoryEngine(): StateEngine {
	const store = new StateStore({ wakeSlices, hashSecret: sha256 });
	return { store, log: new MemoryLog({ machine: stateMachine(store) }) };
}
