import { existsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { Clock } from "../../lib/env/index.ts";
import { findRealPath, listProxies, type ProxyKind, type ProxyProcess, readConfigText } from "../dependencies/index.ts";

/** The processes are listed at most this often, so that the search stays off the path of a change. */
const intervalMs = 5_000;
/** How long nginx may take to start new workers for a file. */
const reloadMs = 10_000;
/** A worker's start is known only to this precision. */
const toleranceMs = 2_000;

/** What makes a file a configuration of each proxy, and not a certificate, a map or a list of passwords. */
const configPatterns: Readonly<Record<ProxyKind, RegExp>> = {
	haproxy: /^(?:frontend|backend|listen)[ \t]+[\w.:-]+[ \t]*$/m,
	nginx: /^[ \t]*(?:server|upstream[ \t]+[\w.-]+)[ \t]*\{/m,
};

/**
 * When each file was written, as seen after its first command. A change of servers can write it without a command, and
 * a reload of this program runs none, so this outlasts a session.
 */
const firstWrites = new Map<string, number>();

/** Notices a generated file that the running proxy beside it does not read, or that nginx has not loaded again. */
export interface UnreadFiles {
	/** Call it after the commands have run. */
	noteChange(): void;
	problem(): string | undefined;
}

export function watchUnreadFiles(
	destinations: readonly string[],
	clock: Pick<Clock, "monotonicMs" | "nowMs">,
	findProxies: (kind: ProxyKind) => readonly ProxyProcess[] = listProxies,
): UnreadFiles {
	let problems = new Map<string, string>();
	const watched = new Set(destinations);
	let hasChanged = false;
	let searchedAtMs = Number.NEGATIVE_INFINITY;

	// `nginx -s reload` also succeeds if nginx then refuses the files, so only new workers show that it has loaded them.
	function judgeReload(file: string, proxies: readonly ProxyProcess[]): void {
		const fileAgeMs = clock.nowMs() - (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0);
		const path = findRealPath(file) ?? "";
		const readers = proxies.filter((proxy) => proxy.isLocal && proxy.listFiles().paths.includes(path));
		const ages = readers.flatMap((proxy) => proxy.workerAgeMs() ?? []);
		if (ages.length === 0 || !ages.every((ageMs) => ageMs > fileAgeMs + toleranceMs)) return;

		if (fileAgeMs < reloadMs) hasChanged = true;
		else problems.set(file, `nginx has not loaded the new ${file}; fix what its error log names, and reload it`);
	}

	function search(): ReadonlyMap<string, string> {
		if ((!hasChanged && problems.size === 0) || clock.monotonicMs() - searchedAtMs < intervalMs) return problems;
		hasChanged = false;
		searchedAtMs = clock.monotonicMs();

		problems = new Map();
		for (const kind of ["haproxy", "nginx"] as const) {
			const files = [...firstWrites].filter(([path]) => watched.has(path) && isConfig(kind, path));
			const proxies = files.length === 0 ? [] : findProxies(kind);
			const ownFiles = new Set(files.map(([path]) => findRealPath(path)));
			for (const [file, writtenAtMs] of files) {
				// A command that copies or converts the file makes the result newer.
				const isCopy = (path: string) =>
					!ownFiles.has(path) && changedAtMs(path) >= writtenAtMs && isConfig(kind, path);
				const main = findNeighbour(file, proxies, isCopy);
				if (main !== undefined)
					problems.set(file, `${kind} loads ${main}, and not ${file}; correct the destination, or include that file`);
				else if (kind === "nginx") judgeReload(file, proxies);
			}
		}
		return problems;
	}

	return {
		noteChange() {
			hasChanged = true;
			for (const path of destinations)
				if (!firstWrites.has(path) && existsSync(path)) firstWrites.set(path, changedAtMs(path));
		},
		problem: () => search().values().next().value,
	};
}

/** Returns the main file of a proxy in whose directory the file lies, if it is certain that no proxy gets its text. */
function findNeighbour(
	destination: string,
	proxies: readonly ProxyProcess[],
	isCopy: (path: string) => boolean,
): string | undefined {
	const file = findRealPath(destination);
	if (file === undefined) return undefined;

	const local = proxies.filter(({ isLocal }) => isLocal);
	const main = local.flatMap(({ paths }) => paths).find((path) => file.startsWith(`${findRealPath(dirname(path))}/`));
	if (main === undefined) return undefined;

	const lists = local.map((proxy) => proxy.listFiles());
	if (lists.some(({ paths, isComplete }) => !isComplete || paths.includes(file))) return undefined;
	return lists.some(({ paths }) => paths.some(isCopy)) || proxies.some((proxy) => proxy.hasMounted(file))
		? undefined
		: main;
}

function isConfig(kind: ProxyKind, path: string): boolean {
	return configPatterns[kind].test(readConfigText(path) ?? "");
}

function changedAtMs(path: string): number {
	return statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0;
}
