import { join } from "node:path";
import { profilePath } from "../../../lib/node/profile-path.ts";
import { runCommand } from "../../../lib/process/run-command.ts";
import { type BackupState, backupStateOf, backupTag, backupTagOf, isFromFuture } from "../../../protocol/api/index.ts";
import type { BackupConfig } from "../../config/index.ts";
import { identityPath, withoutOtherIncarnations } from "../../enrollment/identity/index.ts";
import { createStateMachine } from "../../fsm/index.ts";
import type { StateEngine } from "../../leader/index.ts";
import type { AgentMemberRecord } from "../../local/index.ts";
import { openBackupDirectory } from "../../snapshot/index.ts";
import type { AgentContext } from "../agent-context.ts";
import { scheduleBackups } from "./schedule.ts";
import { sendArchive } from "./send-archive.ts";

/** The timeout for `backup.command` and `DISCO_BACKUP_COMMAND`. */
const commandTimeoutMs = 600_000;

/** Starts a server's scheduled backups and registers their metrics. */
export function startBackups(
	{ config, active, metrics, clock, activity, logger, opened }: AgentContext,
	deps: {
		readonly engine: StateEngine;
		/** Returns the members of the pool, this agent first. */
		readonly members: () => readonly AgentMemberRecord[];
		readonly setTag: (name: string, value: string | undefined) => void;
	},
): void {
	const { store, log, leadership } = deps.engine;
	const openBackupDir = ({ dir }: BackupConfig) => openBackupDirectory(dir, `${config.datacenter}-${config.nodeName}`);
	const { archiveCommand, dataDir } = config;
	const startMs = clock.nowMs();
	let ownState: BackupState | undefined;

	// Returns the time of the newest backup on each of the other live servers, as announced in their gossip tags.
	// Members from before a restore of the cluster do not count, because they back up other data.
	function otherServersBackupTimes(): number[] {
		const [, ...peers] = withoutOtherIncarnations(deps.members());
		const livePeers = peers.filter(({ status }) => status === "alive");
		return livePeers.flatMap(({ tags }) => backupStateOf(tags)?.newestMs ?? []);
	}

	opened.push(
		scheduleBackups({
			config() {
				const { backup } = active.current().config;
				return backup && { ...backup, command: archiveCommand || backup.command };
			},
			sendsAtStart: archiveCommand !== "",
			isLeader: () => leadership?.isLeader() !== false,
			otherServersBackupTimes,
			list: (settings) => openBackupDir(settings).list(),
			async save(settings) {
				await store.settled();
				const { appliedIndex, term } = log.state();
				const head = { index: Math.max(1, appliedIndex), term, nowMs: clock.nowMs() };
				return openBackupDir(settings).add({ head, state: createStateMachine(store).snapshot() }, settings.retain);
			},
			send(backup, command) {
				const environment = { ...(process.env as Record<string, string>), DISCO_BACKUP_FILE: backup.path };
				if (archiveCommand !== "") {
					const files = { identityFile: identityPath(dataDir), profileFile: profilePath(process.env) };
					const scratchDir = join(dataDir, "backup-archive");
					return sendArchive(backup, { command, scratchDir, ...files, environment, timeoutMs: commandTimeoutMs });
				}

				return runCommand({ argv: ["sh", "-c", command] }, { environment, timeoutMs: commandTimeoutMs, capture: true });
			},
			onState(state) {
				ownState = state;
				deps.setTag(backupTag, state && backupTagOf(state));
			},
			clock,
			activity,
			logger: logger.named("agent.backup"),
		}),
	);

	// A gauge that returns NaN is omitted.
	metrics.gauge("backup.age", () => {
		if (ownState === undefined) return Number.NaN;

		const nowMs = clock.nowMs();
		const backupTimes = [ownState.newestMs, ...otherServersBackupTimes()].filter((each) => !isFromFuture(each, nowMs));
		const newestMs = Math.max(0, ...backupTimes);
		// If there is no backup yet, count from the start of this server.
		return Math.max(0, Math.round((nowMs - (newestMs || startMs)) / 1000));
	});
	metrics.gauge("backup.interval", () => (ownState === undefined ? Number.NaN : ownState.intervalMs / 1000));
	metrics.gauge("backup.failing", () => (ownState === undefined ? Number.NaN : Number(ownState.failed !== "")));
}
