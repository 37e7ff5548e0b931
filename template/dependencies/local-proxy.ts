import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { pause } from "../../lib/env/index.ts";
import { findNetworkNumber, readFromProc } from "../../lib/node/network-namespace.ts";
import type { Dependency } from "./dependency.ts";
import { findRealPath, isReadByNginx } from "./nginx-includes.ts";

export type ProxyKind = "haproxy" | "nginx";

/** A proxy usually starts just after its first file. So the pauses are a quarter of the time since the first search. */
const pauseMs = { min: 100, max: 60_000 };
const nginxFiles = ["/etc/nginx/nginx.conf", "/usr/local/nginx/conf/nginx.conf", "/usr/local/etc/nginx/nginx.conf"];

/**
 * Reads whether a proxy in this process's network reads the file `destination`. Only such a proxy can use leases. The
 * result stays true while the proxy restarts.
 */
export function localProxyDependency(kind: ProxyKind, destination: string): Dependency {
	let sinceMs: number | undefined;

	return {
		kind: "proxy.local",
		id: `proxy.local(${kind} ${destination})`,
		async fetch({ clock }, { index, waitMs, signal }) {
			sinceMs ??= clock.monotonicMs();
			const endMs = clock.monotonicMs() + waitMs;
			// The index is 1 until the proxy has been seen, and 2 afterwards.
			let isLocal = index === 2 || (index === 0 && hasLocalProxy(kind, destination));

			while (index === (isLocal ? 2 : 1) && clock.monotonicMs() < endMs) {
				const searchInMs = Math.min(pauseMs.max, Math.max(pauseMs.min, (clock.monotonicMs() - sinceMs) / 4));
				await pause(isLocal ? waitMs : searchInMs, clock, signal);
				signal.throwIfAborted();
				isLocal ||= hasLocalProxy(kind, destination);
			}
			return { value: isLocal, index: isLocal ? 2 : 1, lastContactMs: 0 };
		},
	};
}

function hasLocalProxy(kind: ProxyKind, destination: string): boolean {
	const ownNetwork = findNetworkNumber("self");
	const file = findRealPath(resolve(destination));
	if (ownNetwork === undefined || file === undefined) return false;

	return readdirSync("/proc").some((pid) => {
		const read = (name: string) => readFromProc(() => readFileSync(`/proc/${pid}/${name}`, "utf8")) ?? "";
		if (!/^\d+$/.test(pid) || !read("comm").startsWith(kind) || findNetworkNumber(pid) !== ownNetwork) return false;

		const directory = readFromProc(() => readlinkSync(`/proc/${pid}/cwd`));
		const paths = listConfigPaths(kind, read("cmdline"), directory);
		if (kind === "nginx") return paths.some((main) => isReadByNginx(file, main));

		// A directory can also have a link to the file.
		return paths.flatMap((path) => [path, join(path, basename(file))]).some((path) => findRealPath(path) === file);
	});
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
