import { type FSWatcher, lstatSync, readdirSync, readlinkSync, statSync, watch } from "node:fs";
import { dirname, isAbsolute, join, parse, resolve, sep } from "node:path";
import { errorCode } from "../errors.ts";

/** All programs of a user share the kernel's limit on watches, which can be as low as 8,192. */
const entriesMax = 500;
/** Linux follows at most this many symbolic links in one path. */
const linksMax = 40;

/** The paths to watch, each with the names of the entries that matter in it. */
type Targets = Map<string, Set<string> | "all">;

/**
 * Reports that something may have changed at or below some paths, so that a chore that polls them can sleep. It watches
 * each file itself, because a write to a bind-mounted file does not show in its directory. It also watches each step on
 * the way to a file, so that it sees a rename, a changed symbolic link, and a directory that appears later.
 *
 * Some file systems, such as NFS, accept a watch but do not report every change. The chore must still poll sometimes.
 */
export class FileWatch {
	readonly #roots: readonly string[];
	readonly #onChange: () => void;
	#watchers: FSWatcher[] = [];
	/** The devices and inodes that the roots had when the watchers were created. */
	#identities = "";
	#state: "closed" | "watching" | "unavailable" = "closed";

	constructor(roots: readonly string[], onChange: () => void) {
		this.#roots = roots.map((root) => resolve(root));
		this.#onChange = onChange;
	}

	/**
	 * Watches for the next change. Call it before each read of the files. Returns false if they cannot be watched, for
	 * example because they are too many, and the chore must then keep polling.
	 */
	arm(): boolean {
		if (this.#state === "unavailable") return false;

		try {
			// A mount over a root causes no event, and leaves the watchers on the covered files.
			const identities = this.#roots.map(identify).join();
			if (this.#state === "watching" && identities === this.#identities) return true;

			this.close();
			this.#identities = identities;
			const targets = findTargets(this.#roots);
			for (const [path, names] of targets ?? []) this.#watch(path, names);
			this.#state = targets === undefined ? "unavailable" : "watching";
		} catch (error) {
			if (errorCode(error) === undefined) throw error;
			this.close();
			// A file that has just disappeared is no reason to give up, unlike a missing permission or the kernel's limit.
			if (errorCode(error) !== "ENOENT") this.#state = "unavailable";
		}

		return this.#state === "watching";
	}

	#watch(path: string, names: Set<string> | "all"): void {
		// The change may have replaced what is watched, so `arm` starts from the beginning.
		const changed = () => {
			this.close();
			this.#onChange();
		};

		const watcher = watch(path, { persistent: false }, (_, name) => {
			if (names === "all" || name === null || names.has(name)) changed();
		});
		this.#watchers.push(watcher.on("error", changed));
	}

	close(): void {
		for (const watcher of this.#watchers.splice(0)) watcher.close();
		this.#state = "closed";
	}
}

function identify(path: string): string {
	const stats = statSync(path, { throwIfNoEntry: false });
	return `${stats?.dev}:${stats?.ino}`;
}

/** Returns undefined if there are too many entries below the roots. */
function findTargets(roots: readonly string[]): Targets | undefined {
	const targets: Targets = new Map();
	const queue = [...roots];

	for (const path of queue) {
		if (queue.length > entriesMax) return undefined;

		const realPath = addSteps(path, targets);
		if (realPath === undefined || targets.get(realPath) === "all") continue;

		targets.set(realPath, "all");
		if (!statSync(realPath).isDirectory()) continue;

		// Hidden entries belong to editors and git. Those that a symbolic link leads through are watched as its steps.
		const names = readdirSync(realPath).filter((name) => !name.startsWith("."));
		for (const name of names) queue.push(join(realPath, name));
	}

	return targets;
}

/** Resolves a path as the kernel does, and adds each directory on the way. Returns undefined if it leads nowhere. */
function addSteps(path: string, targets: Targets): string | undefined {
	const steps = path.split(sep);
	let current = parse(path).root;

	for (let links = 0; steps.length > 0; ) {
		const name = steps.shift() ?? "";
		if (name === "..") current = dirname(current);
		if (name === "" || name === "." || name === "..") continue;

		const names = targets.get(current) ?? new Set();
		targets.set(current, names === "all" ? names : names.add(name));

		const next = join(current, name);
		const stats = statSync(current).isDirectory() ? lstatSync(next, { throwIfNoEntry: false }) : undefined;
		if (stats === undefined || links > linksMax) return undefined;

		if (stats.isSymbolicLink()) {
			const target = readlinkSync(next);
			links++;
			steps.unshift(...target.split(sep));
			if (isAbsolute(target)) current = parse(target).root;
		} else current = next;
	}

	return current;
}
