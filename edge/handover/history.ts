import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { parseContainerId } from "../../lib/node/own-container.ts";
import type { Files } from "../files.ts";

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
	readonly #files: Files;
	readonly #id: string;
	readonly #orderFile: string;
	readonly #lastFile: string;
	readonly #trialFile: string;

	constructor(files: Files, dir: string, id: string) {
		this.#files = files;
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
		return this.#files.readOrEmpty(this.#lastFile);
	}

	/** Whether another container has held the volume after this one. */
	get isReplaced(): boolean {
		return this.#readOrder().includes(this.#id) && this.lastHolder !== this.#id;
	}

	/** Records this container as the holder. Only the holder of the volume's lock may call this. */
	async recordHolder(): Promise<void> {
		const order = this.#readOrder();
		if (this.lastHolder !== this.#id) await this.#files.writeAtomic(this.#lastFile, this.#id);
		if (!order.includes(this.#id)) await this.#files.writeAtomic(this.#orderFile, [...order, this.#id].join("\n"));
	}

	/** Whether this container has started to take over from another one, and has not served since. */
	get isOnTrial(): boolean {
		return this.#files.exists(this.#trialFile);
	}

	/**
	 * The error with which this container's takeover failed after the other container had stopped its programs, or an
	 * empty string if there was none.
	 */
	get failure(): string {
		return this.#files.readOrEmpty(this.#trialFile);
	}

	/** Records that a takeover has started or, with `failure`, that it has failed. */
	recordTrial(failure = ""): void {
		this.#files.write(this.#trialFile, failure);
	}

	endTrial(): void {
		this.#files.remove(this.#trialFile);
	}

	#readOrder(): readonly string[] {
		return this.#files.readOrEmpty(this.#orderFile).match(/\S+/g) ?? [];
	}
}
