import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { pause } from "../../lib/env/index.ts";
import { type Mount, parseMounts, sourceOf } from "../../lib/node/mount-table.ts";
import { findNetworkNumber, readFromProc } from "../../lib/node/network-namespace.ts";
import { readProcess, readProcFile } from "../../lib/process/process-table.ts";
import type { Dependency } from "./dependency.ts";
import { type ConfigFiles, expand, findRealPath, listNginxFiles, readConfigText } from "./nginx-includes.ts";

export type ProxyKind = "haproxy" | "nginx";

/** A proxy usually starts just after its first file. So the pauses are a quarter of the time since the first search. */
const pauseMs = { min: 100, max: 60_000 };
/** The dependency's index says which proxy has been seen. It never falls. */
const seen = { none: 1, local: 2, inContainer: 3 };
/** The unit of the times in `/proc`. */
const tickMs = 10;
const nginxFiles = ["/etc/nginx/nginx.conf", "/usr/local/nginx/conf/nginx.conf", "/usr/local/etc/nginx/nginx.conf"];

/**
 * Reads whether a proxy in this process's network reads the file `destination`. Only such a proxy can use leases. The
 * result stays true while the proxy restarts. It is false for good once a proxy in a container has mounted the file.
 */
export function localProxyDependency(kind: ProxyKind, destination: string): Dependency {
	let sinceMs: number | undefined;

	return {
		kind: "proxy.local",
		id: `proxy.local(${kind} ${destination})`,
		async fetch({ clock }, { index, waitMs, signal }) {
			sinceMs ??= clock.monotonicMs();
			const endMs = clock.monotonicMs() + waitMs;
			const look = () => (index === seen.inContainer ? index : Math.max(index, findProxy(kind, destination)));
			let latest = index === 0 ? look() : index;

			while (latest === index && clock.monotonicMs() < endMs) {
				const searchInMs = Math.min(pauseMs.max, Math.max(pauseMs.min, (clock.monotonicMs() - sinceMs) / 4));
				await pause(searchInMs, clock, signal);
				signal.throwIfAborted();
				latest = look();
			}
			return { value: latest === seen.local, index: latest, lastContactMs: 0 };
		},
	};
}

function findProxy(kind: ProxyKind, destination: string): number {
	const file = findRealPath(resolve(destination));
	if (file === undefined) return seen.none;

	const proxies = listProxies(kind);
	if (!proxies.some((proxy) => proxy.isLocal && proxy.listFiles().paths.includes(file))) return seen.none;
	return proxies.some((proxy) => !proxy.isLocal && proxy.hasMounted(file)) ? seen.inContainer : seen.local;
}

/** A running process of a proxy. */
export interface ProxyProcess {
	/** Whether it is in this process's network. */
	readonly isLocal: boolean;
	/** The files and directories that its command line names. */
	readonly paths: readonly string[];
	listFiles(): ConfigFiles;
	/** Returns how long its newest worker has run, or undefined if it has none. */
	workerAgeMs(): number | undefined;
	hasMounted(file: string): boolean;
}

export function listProxies(kind: ProxyKind): readonly ProxyProcess[] {
	const ownNetwork = findNetworkNumber("self");
	if (ownNetwork === undefined) return [];

	const read = (pid: string, name: string) => readFromProc(() => readFileSync(`/proc/${pid}/${name}`, "utf8")) ?? "";
	const mountsOf = (pid: number | "self") => parseMounts(readProcFile(pid, "mountinfo"));
	const pids = readdirSync("/proc").filter((pid) => /^\d+$/.test(pid) && read(pid, "comm").startsWith(kind));

	const workerAges = listWorkerAges(pids);
	return pids.map((pid) => {
		const directory = readFromProc(() => readlinkSync(`/proc/${pid}/cwd`));
		const commandLine = read(pid, "cmdline");
		const paths = listConfigPaths(kind, commandLine, directory);
		const words = commandLine.split("\0");
		const namedCount = words.includes("--") ? Number.POSITIVE_INFINITY : words.filter((word) => word === "-f").length;
		let files: ConfigFiles | undefined;
		return {
			isLocal: findNetworkNumber(pid) === ownNetwork,
			paths,
			listFiles: () => (files ??= listConfigFiles(kind, paths, namedCount)),
			workerAgeMs: () => workerAges.get(Number(pid)),
			hasMounted: (file) => isMountedElsewhere(file, mountsOf("self"), mountsOf(Number(pid))),
		};
	});
}

/** Returns the age of each parent's newest child. It counts from our own start, because containers can fake uptime. */
function listWorkerAges(pids: readonly string[]): ReadonlyMap<number, number> {
	const ownTicks = readProcess(process.pid)?.startTicks ?? Number.NaN;
	const workers = pids.flatMap((pid) => readProcess(Number(pid)) ?? []).sort((a, b) => a.startTicks - b.startTicks);
	return new Map(
		workers.map(({ parent, startTicks }) => [parent, process.uptime() * 1000 - (startTicks - ownTicks) * tickMs]),
	);
}

/**
 * A path that does not exist is left out, because `listConfigPaths` returns each place where a file may be. The list is
 * incomplete if fewer than `namedCount` remain.
 */
export function listConfigFiles(kind: ProxyKind, paths: readonly string[], namedCount = 0): ConfigFiles {
	const existing = [...new Set(paths)].filter((path) => existsSync(path));
	const lists = existing.map(kind === "nginx" ? listNginxFiles : listHaproxyFiles);
	const isComplete =
		lists.every((list) => list.isComplete) && existing.length >= Math.max(namedCount, Math.min(paths.length, 1));
	return { paths: lists.flatMap((list) => list.paths), isComplete };
}

function listHaproxyFiles(path: string): ConfigFiles {
	const files = readConfigText(path) === undefined ? expand(join(path, "*.cfg")) : [path];
	const paths = files.flatMap((file) => findRealPath(file) ?? []);
	return { paths, isComplete: paths.length === files.length };
}

/** Returns whether another process has a mount of the file, or of a directory above it, that this process lacks. */
export function isMountedElsewhere(file: string, own: readonly Mount[], others: readonly Mount[]): boolean {
	const source = sourceOf(file, own);
	const isShared = (mount: Mount) => own.some((each) => each.source === mount.source);
	return others.some((mount) => `${source}/`.startsWith(`${mount.source}/`) && !isShared(mount));
}

/** Returns the files and directories from which a process reads its configuration, according to its command line. */
export function listConfigPaths(
	kind: ProxyKind,
	commandLine: string,
	directory: string | undefined,
): readonly string[] {
	// nginx joins its arguments with spaces.
	const words = commandLine.split(kind === "nginx" ? /[\0 ]/ : "\0");
	const valuesOf = (flag: string) => words.filter((_, at) => words[at - 1] === flag);
	const [prefix] = valuesOf("-p");
	const absolute = (path: string, ...bases: readonly (string | undefined)[]) =>
		path.startsWith("/") ? [path] : bases.flatMap((base) => (base?.startsWith("/") ? resolve(base, path) : []));

	// HAProxy may have left its directory, which usually has its pid file. With -c, it only checks the file.
	if (kind === "haproxy")
		return words.includes("-c")
			? []
			: valuesOf("-f").flatMap((path) => absolute(path, directory, prefix && dirname(prefix)));

	if (!commandLine.startsWith("nginx: master")) return [];
	const [main] = valuesOf("-c");
	if (main === undefined && prefix === undefined) return nginxFiles;
	return absolute(main ?? "conf/nginx.conf", prefix ?? directory);
}
