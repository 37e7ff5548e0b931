import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { HaproxyConfig } from "../config/index.ts";
import { isFileReady } from "./config-file.ts";
import { createReloadPolicy } from "./reload-policy.ts";

/** Reloads HAProxy when the running process is missing something that is in its configuration file. */
export interface Reloader {
	/** Called when a different process replies on this socket. */
	processChanged(socket: string): void;
	/** Called when a process is missing backends or servers (`api`, `api/s1`). Reloads HAProxy if that can help. */
	reloadIfNeeded(socket: string, names: readonly string[]): Promise<void>;
	/** Called after the template's command has reloaded HAProxy. */
	notifyReloaded(): void;
	/** Returns how many times HAProxy has been reloaded. */
	count(): number;
}

export function createReloader(options: {
	readonly config: Pick<HaproxyConfig, "file" | "reloadTimeoutMs">;
	readonly clock: Clock;
	readonly log: Logger;
	/** Runs the reload command; undefined if none is configured. */
	readonly reload: (() => Promise<void>) | undefined;
	/** Returns the lines that the file must contain before a reload can help. */
	readonly requiredLines: (missingItems: readonly string[]) => readonly string[];
	/** Called after each reload. */
	readonly onReloaded: () => void;
}): Reloader {
	const { config, clock, log, reload } = options;
	const policy = createReloadPolicy(clock, (socket, missingItems) => {
		log.error(
			`haproxy at ${socket}: still missing ${summarizeNames(missingItems)} after a reload; is HAProxy configured to read ${config.file}?`,
		);
	});

	let reloads = 0;
	let isReloading = false;

	return {
		processChanged: policy.processChanged,

		async reloadIfNeeded(socket, names) {
			if (reload === undefined || isReloading) return;
			const fixableItems = policy.selectFixableItems(socket, names);
			if (fixableItems.length === 0) return;

			isReloading = true;
			try {
				// Do not reload if the template has not written the missing lines yet, or if its own reload command is still
				// running.
				const times = { nowMs: clock.nowMs(), commandMaxMs: config.reloadTimeoutMs };
				if (!(await isFileReady(config.file ?? "", options.requiredLines(fixableItems), times))) return;

				policy.begin(socket, fixableItems);
				log.warn(`haproxy: reloading, because the running process is missing ${summarizeNames(fixableItems)}`);
				await reload();
				reloads++;
				options.onReloaded();
			} catch (error) {
				log.error(`haproxy: reload failed: ${errorMessage(error)}`);
			} finally {
				isReloading = false;
			}
		},

		notifyReloaded() {
			reloads++;
			policy.reset();
			options.onReloaded();
		},

		count: () => reloads,
	};
}

/** Returns the first few names of a list, for a message. */
function summarizeNames(names: readonly string[]): string {
	return names.length <= 5 ? names.join(", ") : `${names.slice(0, 5).join(", ")} and ${names.length - 5} more`;
}
