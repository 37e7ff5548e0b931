import { readdirSync, statSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import type { FSWatcher } from "chokidar";
import { untilNextTickMs } from "../env/aligned-timers.ts";
import { errorCode } from "../errors.ts";
import { nodeClock } from "./clock.ts";

/** All programs of a user share the kernel's limit on watches, which can be as low as 8,192. */
const entriesMax = 500;
/** The balancer has other timers with this interval, so the check does not wake an idle one more often. */
const checkMs = 6_000;

/**
 * Reports that something may have changed at or below some paths, so that a chore that polls them can sleep. chokidar
 * reports most changes immediately. A slow comparison of the files' stamps finds the others: a write to a bind-mounted
 * file, a root that was replaced or mounted over, and changes on file systems such as NFS.
 */
export class FileWatch {
	readonly #roots: readonly string[];
	readonly #onChange: () => void;
	#watcher: Promise<FSWatcher> | undefined;
	#checkTimer: NodeJS.Timeout | undefined;
	/** The devices and inodes that the roots had when the watcher was created. */
	#identities = "";
	#stamp = "";
	#isAvailable = true;

	constructor(roots: readonly string[], onChange: () => void) {
		this.#roots = roots.map((root) => resolve(root));
		this.#onChange = onChange;
	}

	/**
	 * Watches for the next change. Call it before each read of the files. Returns false if they cannot be watched, for
	 * example because they are too many, and the chore must then keep polling.
	 */
	arm(): boolean {
		if (!this.#isAvailable || this.#roots.length === 0) return this.#isAvailable;

		const state = readState(this.#roots);
		if (state === undefined) this.#giveUp();
		else {
			this.#stamp = state.stamp;
			// After a root was replaced, the watcher would stay on the previous files.
			if (this.#watcher === undefined || state.identities !== this.#identities) this.#start();
			this.#identities = state.identities;
		}

		return this.#isAvailable;
	}

	close(): void {
		clearTimeout(this.#checkTimer);
		void this.#watcher?.then((watcher) => watcher.close());
		this.#watcher = undefined;
	}

	#start(): void {
		this.close();
		const ignored = (path: string) => isHidden(basename(path)) && !this.#roots.some((root) => root.startsWith(path));
		this.#watcher = import("chokidar").then(({ watch }) =>
			watch([...this.#roots], { ignoreInitial: true, persistent: false, atomic: false, ignored })
				.on("all", () => this.#onChange())
				.on("error", () => this.#giveUp()),
		);
		this.#scheduleCheck();
	}

	#scheduleCheck(): void {
		const check = () => {
			this.#scheduleCheck();
			if (readState(this.#roots)?.stamp !== this.#stamp) this.#onChange();
		};
		this.#checkTimer = setTimeout(check, untilNextTickMs(checkMs, nodeClock)).unref();
	}

	/** Wakes the chore, so that it starts to poll. */
	#giveUp(): void {
		this.#isAvailable = false;
		this.close();
		this.#onChange();
	}
}

/** Hidden entries belong to editors and git. */
const isHidden = (name: string) => name.startsWith(".");

/** Describes the roots and the files below them. Returns undefined if these are too many or cannot be read. */
function readState(roots: readonly string[]): { readonly identities: string; readonly stamp: string } | undefined {
	const queue = [...roots];
	const identities: string[] = [];
	const stamps: string[] = [];

	for (const path of queue) {
		if (queue.length > entriesMax) return undefined;

		try {
			const stats = statSync(path, { throwIfNoEntry: false });
			identities.push(`${stats?.dev}:${stats?.ino}`);
			if (!stats?.isDirectory()) stamps.push(`${path} ${stats?.ctimeMs} ${stats?.size}`);
			else for (const name of readdirSync(path)) if (!isHidden(name)) queue.push(join(path, name));
		} catch (error) {
			if (errorCode(error) === undefined) throw error;
			// A file that has just disappeared is no reason to give up, unlike a missing permission.
			if (!["ENOENT", "ENOTDIR"].includes(errorCode(error) ?? "")) return undefined;
		}
	}

	return { identities: identities.slice(0, roots.length).join(), stamp: [...identities, ...stamps].join("\n") };
}
