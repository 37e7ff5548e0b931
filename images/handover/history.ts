import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { parseContainerId } from "../../lib/node/own-container.ts";

/**
 * Returns the container's short ID, which Docker and Podman include in the paths of its mounts. With other engines, it
 * returns a random ID, so each start counts as a new container.
 */
export function containerId(mountInfo: string): string {
	return parseContainerId(mountInfo)?.slice(0, 12) ?? randomBytes(6).toString("hex");
}

/**
 * Records which containers have used the volume, in three kinds of files:
 *
 * - `order` lists the containers in the order in which they first held the volume. This order decides which container
 *   is newer, because clocks can be wrong after a reboot.
 * - `last` names the most recent holder.
 * - `trial-ID` exists while a container has started a takeover but not completed it, and contains the error if the
 *   takeover failed.
 */
export class HolderHistory {
	readonly #id: string;
	readonly #orderFile: string;
	readonly #lastFile: string;
	readonly #trialFile: string;

	constructor(dir: string, id: string) {
		this.#id = id;
		this.#orderFile = join(dir, "order");
		this.#lastFile = join(dir, "last");
		this.#trialFile = join(dir, `trial-${id}`);
	}

	/** Returns whether this container is newer than `other`. A container that has never held the volume is the newest. */
	isNewerThan(other: string): boolean {
		const order = this.#readOrder();
		return !order.includes(this.#id) || order.indexOf(this.#id) > order.indexOf(other);
	}

	get lastHolder(): string {
		return readOrEmpty(this.#lastFile);
	}

	/** Whether another container has held the volume after this one. */
	get isReplaced(): boolean {
		return this.#readOrder().includes(this.#id) && readOrEmpty(this.#lastFile) !== this.#id;
	}

	/** Records this container as the holder. Only the holder of the volume's lock may call this. */
	async recordHolder(): Promise<void> {
		const order = this.#readOrder();
		if (readOrEmpty(this.#lastFile) !== this.#id) await writeFileAtomic(this.#lastFile, this.#id, { mode: 0o600 });
		if (!order.includes(this.#id))
			await writeFileAtomic(this.#orderFile, [...order, this.#id].join("\n"), { mode: 0o600 });
	}

	/** Whether this container has started to take over from another one, and has not served since. */
	get isOnTrial(): boolean {
		return existsSync(this.#trialFile);
	}

	/**
	 * The error with which this container's takeover failed after the other container had stopped its programs, or an
	 * empty string if there was none.
	 */
	get failure(): string {
		return readOrEmpty(this.#trialFile);
	}

	/** Records that a takeover has started or, with `failure`, that it has failed. */
	recordTrial(failure = ""): void {
		writeFileSync(this.#trialFile, failure);
	}

	endTrial(): void {
		rmSync(this.#trialFile, { force: true });
	}

	#readOrder(): readonly string[] {
		return readOrEmpty(this.#orderFile).match(/\S+/g) ?? [];
	}
}

function readOrEmpty(path: string): string {
	return existsSync(path) ? readFileSync(path, "utf8") : "";
}
