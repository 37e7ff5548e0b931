import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { containerIdIn } from "../../lib/node/own-container.ts";

/**
 * Returns the container's short ID, which Docker and Podman include in the paths of its mounts. With other engines the
 * ID is random, so each start counts as a new container.
 */
export function containerId(mountInfo: string): string {
	return containerIdIn(mountInfo)?.slice(0, 12) ?? randomBytes(6).toString("hex");
}

/**
 * Records which containers have used the volume. Their order decides which one is newer, because clocks can be wrong
 * after a reboot.
 */
export class History {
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

	isNewerThan(other: string): boolean {
		const order = this.#order();
		return !order.includes(this.#id) || order.indexOf(this.#id) > order.indexOf(other);
	}

	get lastHolder(): string {
		return readOrEmpty(this.#lastFile);
	}

	/** Whether another container has held the volume after this one. */
	get isReplaced(): boolean {
		return this.#order().includes(this.#id) && readOrEmpty(this.#lastFile) !== this.#id;
	}

	/** Only the holder of the volume's lock may call this. */
	async recordHolder(): Promise<void> {
		const order = this.#order();
		if (readOrEmpty(this.#lastFile) !== this.#id) await writeFileAtomic(this.#lastFile, this.#id, { mode: 0o600 });
		if (!order.includes(this.#id))
			await writeFileAtomic(this.#orderFile, [...order, this.#id].join("\n"), { mode: 0o600 });
	}

	/** Whether this container has started to replace another one, and has not served since. */
	get isOnTrial(): boolean {
		return existsSync(this.#trialFile);
	}

	/**
	 * Why this container's programs failed after the other container had stopped its own, or empty if they did not fail.
	 */
	get failure(): string {
		return readOrEmpty(this.#trialFile);
	}

	recordTrial(failure = ""): void {
		writeFileSync(this.#trialFile, failure);
	}

	endTrial(): void {
		rmSync(this.#trialFile, { force: true });
	}

	#order(): readonly string[] {
		return readOrEmpty(this.#orderFile).match(/\S+/g) ?? [];
	}
}

function readOrEmpty(path: string): string {
	return existsSync(path) ? readFileSync(path, "utf8") : "";
}
