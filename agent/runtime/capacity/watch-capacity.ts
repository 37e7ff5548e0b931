import { statfs } from "node:fs/promises";
import type { Activity, Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Metrics } from "../../../lib/metrics/index.ts";
import { readMemoryLimits } from "../../../lib/start/heap.ts";
import {
	conditionTags,
	freeBytesMin,
	freeBytesWarning,
	type ServerFault,
	stateWarningPercent,
} from "../../../protocol/api/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import { type CommandResult, encodeCommand, formatMebibytes, StateQuota } from "../../fsm/index.ts";
import type { EtcdEngine, RaftEngine } from "../../leader/index.ts";
import type { AgentMemberRecord } from "../../local/index.ts";
import type { AgentMetricName } from "../../metrics/index.ts";
import type { ReplicatedLog } from "../../raft/index.ts";
import type { StateStore } from "../../state/index.ts";
import { defaultQuotaBytes } from "./budget.ts";

const intervalMs = 2_000;
/** Quota usage is announced in steps of this size, because each change is gossiped to all agents. */
const percentStep = 5;
/** A warning about the disk ends only this far above its threshold, so that it does not come and go. */
const diskMarginFactor = 1.1;

type Tags = AgentMemberRecord["tags"];

/** Tracks how much room a server has in memory and on disk. */
export interface Capacity {
	readonly quota: StateQuota;
	/** Returns the gossip tags that announce this server's quota and any storage failure. */
	tags(): Tags;
	/** Sets the one listener that is called whenever these tags have changed. */
	onTagsChanged(changed: () => void): void;
	close(): void;
}

interface Engine {
	readonly store: StateStore;
	readonly log: ReplicatedLog<CommandResult>;
	readonly raft?: RaftEngine;
	readonly etcd?: EtcdEngine;
}

interface CapacityDependencies {
	readonly config: RuntimeConfig;
	readonly engine: Engine;
	readonly members: () => readonly AgentMemberRecord[];
	readonly metrics: Metrics<AgentMetricName>;
	readonly activity: Activity;
	readonly logger: Logger;
}

interface DiskSpace {
	readonly freeBytes: number;
	readonly sizeBytes: number;
}

const unknownSpace: DiskSpace = { freeBytes: Number.NaN, sizeBytes: Number.NaN };

/**
 * Monitors the state quota and the free disk space. Every server holds the whole state, so the smallest quota among the
 * live servers applies.
 */
export function watchCapacity(deps: CapacityDependencies): Capacity {
	const { config, engine, members, metrics, activity, logger } = deps;
	const { store, log } = engine;
	const ownQuotaBytes = config.cluster.stateBytesMax ?? defaultQuotaBytes(readMemoryLimits());
	let quotaBytes = ownQuotaBytes;
	let space = unknownSpace;
	let isLow = false;

	const quota = new StateQuota({
		store,
		bytesMax: () => quotaBytes,
		propose: (command) => log.propose(encodeCommand(command)),
		barrier: () => log.barrier(),
		onFailed: (error) => logger.debug("failed to trim the key history", { error: errorMessage(error) }),
	});

	metrics.gauge("state.size_bytes", () => store.sizeBytes);
	metrics.gauge("state.quota_bytes", () => quotaBytes);
	metrics.gauge("raft.can_write", () => {
		const failure = detectStorageFailure(engine, space.freeBytes);
		// Low disk space is only a warning: writes still succeed.
		return Number(failure === undefined || failure === "disk-low");
	});
	metrics.gauge("raft.disk_free_bytes", () => space.freeBytes);

	const usedPercent = () => Math.min(100, Math.floor((100 * quota.usedShare) / percentStep) * percentStep);

	function currentTags(): Tags {
		const failure = detectStorageFailure(engine, space.freeBytes);
		return {
			// A dev agent does not announce its quota: no other server needs it, and its tags must match Consul's.
			...(config.dev ? {} : { [conditionTags.quota]: String(ownQuotaBytes) }),
			...(usedPercent() < stateWarningPercent ? {} : { [conditionTags.state]: String(usedPercent()) }),
			...(failure === undefined ? {} : { [conditionTags.fault]: failure }),
			...(isLow ? { [conditionTags.disk]: "low" } : {}),
		};
	}

	let tags = currentTags();
	let onTagsChanged = () => {};
	let loggedPercent = 0;
	let timer: Timer | undefined;
	let isClosed = false;

	function refresh(): void {
		quotaBytes = smallestQuota(members(), ownQuotaBytes);

		if (usedPercent() >= stateWarningPercent && usedPercent() > loggedPercent) {
			const sizes = { size: formatMebibytes(store.sizeBytes), quota: formatMebibytes(quotaBytes) };
			logger.warn(`the state uses ${usedPercent()}% of its quota; delete data, or give the servers more memory`, sizes);
		}
		loggedPercent = usedPercent();

		const next = currentTags();
		if (JSON.stringify(next) !== JSON.stringify(tags)) {
			tags = next;
			onTagsChanged();
		}

		// No event reports that the disk has space again.
		const hasWork = conditionTags.fault in tags || conditionTags.disk in tags;
		timer = activity.afterTick(intervalMs, () => void measure(), { hasWork });
	}

	async function measure(): Promise<void> {
		if (engine.raft !== undefined) space = await readSpace(config.dataDir);
		isLow = isDiskLow(space, isLow);
		if (!isClosed) refresh();
	}

	void measure();
	return {
		quota,
		tags: () => tags,
		onTagsChanged(changed) {
			onTagsChanged = changed;
		},
		close() {
			isClosed = true;
			timer?.cancel();
		},
	};
}

/** Returns the smallest quota among this server and the other live servers, whose gossip role is `consul`. */
export function smallestQuota(
	members: readonly Pick<AgentMemberRecord, "tags" | "status">[],
	ownQuotaBytes: number,
): number {
	return members
		.filter(({ status, tags }) => status === "alive" && tags["role"] === "consul")
		.reduce((least, { tags }) => {
			const announced = Number(tags[conditionTags.quota]);
			return announced > 0 ? Math.min(least, announced) : least;
		}, ownQuotaBytes);
}

function detectStorageFailure({ log, raft, etcd }: Engine, freeBytes: number): ServerFault | undefined {
	if (log.state().role === "failed") return "log-failed";
	if (raft?.log.isDiskFull === true) return "disk-full";
	const figures = etcd?.log.stats();
	if (figures?.hasNoSpace === true) return "etcd-full";
	if (figures?.isReachable === false) return "etcd-unreachable";
	return freeBytes < freeBytesMin ? "disk-low" : undefined;
}

/** Returns whether the free space deserves a warning. A small volume that is mostly empty does not. */
export function isDiskLow({ freeBytes, sizeBytes }: DiskSpace, wasLow = false): boolean {
	return freeBytes < Math.min(freeBytesWarning, sizeBytes / 2) * (wasLow ? diskMarginFactor : 1);
}

/**
 * Returns the disk space, or NaN if the file system does not report it. Errors also yield NaN, because the Raft
 * log already reports a missing directory.
 */
function readSpace(dir: string): Promise<DiskSpace> {
	return statfs(dir).then(
		({ bavail, bsize, blocks }) =>
			blocks === 0 ? unknownSpace : { freeBytes: bavail * bsize, sizeBytes: blocks * bsize },
		() => unknownSpace,
	);
}
