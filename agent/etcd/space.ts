import type { Clock, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { EtcdClient, EtcdStatus } from "./client/index.ts";

const pollIntervalMs = 10_000;
/**
 * The database size at which to warn. etcd rejects writes when its database reaches the quota, which is 2 GB by
 * default.
 */
const warnBytes = 1_500_000_000;
const unknownStatus: EtcdStatus = { version: "", databaseBytes: 0, hasNoSpace: false };

/** Polls the size of etcd's database, and warns before etcd runs out of space. */
export class SpaceMonitor {
	readonly #options: { readonly client: EtcdClient; readonly clock: Clock; readonly logger: Logger };
	#timer: Timer | undefined;
	#isClosed = false;
	#isLarge = false;
	#isPermissionDenied = false;
	status = unknownStatus;

	constructor(options: { readonly client: EtcdClient; readonly clock: Clock; readonly logger: Logger }) {
		this.#options = options;
	}

	start(): void {
		void this.#poll();
	}

	close(): void {
		this.#isClosed = true;
		this.#timer?.cancel();
	}

	/** Reads etcd's status, reports any change, and schedules the next poll. Never throws. */
	async #poll(): Promise<void> {
		const { client, clock, logger } = this.#options;
		try {
			this.#report(await client.status());
			this.#isPermissionDenied = false;
		} catch (error) {
			if (/permission denied/i.test(errorMessage(error))) this.#reportPermissionDenied();
			else logger.debug("failed to read the status of etcd", { error: errorMessage(error) });
		}
		if (!this.#isClosed) this.#timer = clock.after(pollIntervalMs, () => void this.#poll());
	}

	/**
	 * Warns once that this user may not read etcd's status. etcd 3.5.28 to 3.5.31 and 3.6.0 to 3.6.11 show it only to the
	 * `root` role.
	 */
	#reportPermissionDenied(): void {
		if (!this.#isPermissionDenied)
			this.#options.logger.warn(
				"disco cannot warn before etcd's database is full: its size is unknown, because this user may not read etcd's status. Upgrade etcd, or monitor etcd's own metrics",
			);
		this.#isPermissionDenied = true;
		this.status = unknownStatus;
	}

	#report(status: EtcdStatus): void {
		const { logger } = this.#options;
		const { hasNoSpace: hadNoSpace } = this.status;
		this.status = status;

		if (status.hasNoSpace && !hadNoSpace)
			logger.error(
				'etcd is out of space (alarm NOSPACE) and rejects writes; compact and defragment the database, then run "etcdctl alarm disarm"',
				{ bytes: status.databaseBytes },
			);
		if (!status.hasNoSpace && hadNoSpace) logger.info("etcd is accepting writes again");

		const isLarge = status.databaseBytes >= warnBytes;
		if (isLarge && !this.#isLarge)
			logger.warn(
				"etcd's database is large; compact and defragment it before it reaches its quota (--quota-backend-bytes)",
				{ bytes: status.databaseBytes },
			);
		this.#isLarge = isLarge;
	}
}
