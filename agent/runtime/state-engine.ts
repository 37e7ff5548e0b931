import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Network } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock, nodeDisk, nodeRandom, sha256 } from "../../lib/node/index.ts";
import { readMemoryLimits } from "../../lib/start/heap.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { readKnownLog } from "../data-directory/index.ts";
import { createStateMachine } from "../fsm/index.ts";
import { createEtcdEngine, createRaftEngine, type StateEngine } from "../leader/index.ts";
import { MemoryLog, type Peer } from "../raft/index.ts";
import { StateStore } from "../state/index.ts";
import { logBudgetBytes } from "./capacity/budget.ts";
import { requireRoomForSnapshots } from "./capacity/memory-guard.ts";

/** Schedules the next group of blocking queries to wake, after pending I/O has been handled. */
const wakeSlices = (slice: () => void) => void setImmediate(slice);

/**
 * Creates this server's engine without starting it. The engine is in-memory with `-dev`, etcd if configured, and
 * otherwise Raft, even for a single server. Fails with `MEMORY_FULL`, `RESTORE_INCOMPLETE`, `RESTORE_REFUSED`,
 * `TLS_FILE_INVALID` or `PASSWORD_FILE_INVALID`.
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
		checkUnusedRaftState(config, logger);
		const knownLog = await readKnownLog(config);
		const etcd = await createEtcdEngine({ ...common, config: engine, cluster, datacenter, knownLog });
		return { store: etcd.store, log: etcd.log, leadership: etcd.leadership, etcd };
	}

	if (config.dev || config.dataDir === "") return memoryEngine();

	if (config.identity?.founding?.isRestoring === true)
		throw new DiscoError(
			"RESTORE_INCOMPLETE",
			`the data in ${config.dataDir} is incomplete, because disco cluster init -restore=FILE was interrupted; run that command again`,
		);

	const dir = join(config.dataDir, "raft");
	const memory = readMemoryLimits();
	requireRoomForSnapshots(dir, memory);

	const engine = createRaftEngine({
		...common,
		config: config.cluster,
		dir,
		logBytes: logBudgetBytes(memory),
		disk: nodeDisk,
		network,
	});
	return { store: engine.store, log: engine.log, leadership: engine.leadership, raft: engine };
}

/**
 * Warns if the data directory contains Raft state, which a server that uses etcd ignores. Fails with `RESTORE_REFUSED`
 * if `disco cluster init -restore` has just written that state, because the restored data would never be used.
 */
function checkUnusedRaftState({ dataDir, identity }: RuntimeConfig, logger: Logger): void {
	const dir = join(dataDir, "raft");
	if (dataDir === "" || !existsSync(dir)) return;

	// Before its first start, a new cluster has this directory only if it was initialized from a snapshot. A `stage`
	// means that the cluster is not new, but an existing one that is being secured.
	const isNewCluster = identity?.founding !== undefined && identity.stage === undefined;
	if (isNewCluster)
		throw new DiscoError(
			"RESTORE_REFUSED",
			`-restore does not write to etcd (engine); remove ${dataDir}, run the command without -restore, and then run disco snapshot restore`,
		);

	logger.warn(
		`${dir} contains Raft state, which is not used because this server keeps its state in etcd; to move the Raft state to etcd, see docs/reference/cluster.md#state-in-etcd`,
	);
}

/** Returns an engine that keeps the state only in memory (`-dev`). */
export function memoryEngine(): StateEngine {
	const store = new StateStore({ wakeSlices, hashSecret: sha256 });
	return { store, log: new MemoryLog({ machine: createStateMachine(store) }) };
}
