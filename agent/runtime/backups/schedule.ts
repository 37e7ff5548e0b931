import type { Activity, Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { type BackupState, isFromFuture } from "../../../protocol/api/index.ts";
import type { BackupConfig } from "../../config/index.ts";
import type { Backup } from "../../snapshot/index.ts";

/** How often a server checks whether a backup is due. */
const checkIntervalMs = 5_000;
/** A failed step is retried after this time, or after the backup interval if that is shorter. */
const retryMs = 60_000;

export interface ScheduleDependencies {
	/** Returns the active settings; undefined while backups are off. */
	readonly config: () => BackupConfig | undefined;
	/**
	 * Whether the command gets the current backup as soon as this server first leads. A command that a restart has
	 * brought, or that failed before the restart, then shows its result at once.
	 */
	readonly sendsAtStart?: boolean;
	readonly isLeader: () => boolean;
	/** Returns the time of the newest backup on each of the other live servers. */
	readonly otherServersBackupTimes: () => readonly number[];
	readonly list: (config: BackupConfig) => Promise<readonly Backup[]>;
	readonly save: (config: BackupConfig) => Promise<Backup>;
	/** Runs `backup.command`, which typically copies the backup to another machine. */
	readonly send: (backup: Backup, command: string) => Promise<void>;
	/** Called with the state after each check, or with undefined while backups are off. */
	readonly onState: (state: BackupState | undefined) => void;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly logger: Logger;
}

/**
 * Saves a backup whenever this server is the leader and the newest backup on any server is older than the interval. As
 * a result, restarts and elections neither add nor skip backups. Returns a function that stops the schedule.
 */
export function scheduleBackups(deps: ScheduleDependencies): () => void {
	const { isLeader, clock, activity, logger } = deps;
	let newestMs = 0;
	let failedStep: BackupState["failed"] = "";
	/** The latest backup, until `backup.command` has succeeded for it. */
	let unsent: Backup | undefined;
	let mustSend = deps.sendsAtStart === true;
	let retryAtMs = 0;
	let isStopped = false;

	function latestTime(times: readonly number[]): number {
		const nowMs = clock.nowMs();
		return Math.max(0, ...times.filter((each) => !isFromFuture(each, nowMs)));
	}

	function untilDueMs({ intervalMs }: BackupConfig): number {
		return latestTime([newestMs, ...deps.otherServersBackupTimes()]) + intervalMs - clock.nowMs();
	}

	async function backUpIfDue(config: BackupConfig): Promise<void> {
		// List the directory on each check, so that a deleted backup does not count. Errors are ignored here, because
		// saving the next backup then fails too and reports the reason.
		const backups = await deps.list(config).catch(() => []);
		newestMs = latestTime(backups.map(({ timeMs }) => timeMs));

		if (!isLeader()) {
			// Only the leader makes backups, so discard any pending retry.
			failedStep = "";
			unsent = undefined;
			retryAtMs = 0;
			return;
		}

		// Use an existing backup if it is the cluster's newest, so that many restarts do not displace the older ones.
		if (mustSend && newestMs >= latestTime(deps.otherServersBackupTimes()))
			unsent = backups.find(({ timeMs }) => timeMs === newestMs);

		const isDue = untilDueMs(config) <= 0 || (mustSend && unsent === undefined);
		if (clock.monotonicMs() < retryAtMs) return;

		let step: BackupState["failed"] = "save";
		try {
			if (isDue) {
				unsent = await deps.save(config);
				newestMs = unsent.timeMs;
				logger.info("saved a backup", { file: unsent.path });
				publish();
			}

			step = "command";
			mustSend = false;
			if (unsent !== undefined && config.command !== "") await deps.send(unsent, config.command);
			failedStep = "";
			unsent = undefined;
		} catch (error) {
			failedStep = step;
			retryAtMs = clock.monotonicMs() + Math.min(retryMs, config.intervalMs);
			const text = step === "save" ? "failed to save a backup" : "backup.command failed";
			if (!isStopped) logger.error(`${text}; trying again`, { error: errorMessage(error) });
		}
	}

	function publish(): void {
		if (isStopped) return;

		const config = deps.config();
		deps.onState(
			config && { intervalMs: config.intervalMs, newestMs, failed: failedStep, hasCommand: config.command !== "" },
		);
	}

	async function run(): Promise<void> {
		const config = deps.config();
		if (config !== undefined) await backUpIfDue(config);
		publish();
		if (isStopped) return;

		const dueInMs = config !== undefined && isLeader() ? untilDueMs(config) : Number.POSITIVE_INFINITY;
		timer = activity.afterTick(checkIntervalMs, () => void run(), { hasWork: failedStep !== "", dueInMs });
	}

	publish();
	// Delay even the first check, so that gossip has time to report the other servers' backups.
	let timer = clock.after(checkIntervalMs, () => void run());

	return () => {
		isStopped = true;
		timer.cancel();
	};
}
