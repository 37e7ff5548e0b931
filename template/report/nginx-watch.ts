import { readFileSync, realpathSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { errorCode } from "../../lib/errors.ts";
import { hasProcessTable, listProcesses, readProcFile } from "../../lib/process/process-table.ts";

/** Matches the `pid` directive at the start of a line, and captures its path. */
const pidDirectivePattern = /^[ \t]*pid[ \t]+["']?([^"';\n]+)/m;

/** The distribution's nginx includes the files in this directory. */
const nginxDirectory = "/etc/nginx/";

/** Notices when an nginx that has run a rendered `nginx.conf`, or a file in its directory, stops. It needs Linux. */
export interface NginxWatch {
	/** Looks for the nginx of each file. Call it after the commands have run. */
	look(): void;
	/** Returns a message if an nginx that was found has stopped without a successor, or loads another file. */
	problem(): string | undefined;
	/** Returns whether that holds for the nginx of this destination. */
	affects(destination: string): boolean;
}

/** An nginx is missed only after it has been seen, because its pid file may belong to another container. */
export function createNginxWatch(destinations: readonly string[]): NginxWatch {
	const files = [...new Set(destinations.flatMap((path) => findMainFile(path) ?? []))];
	/** The ID of the last master process, by file. */
	const masters = new Map<string, number>();
	/** The file that each known pid file belongs to. */
	const pidFiles = new Map<string, string>();
	/** The link through which the nginx of a file has loaded it. */
	const links = new Map<string, string>();

	function findMasters(): void {
		for (const [pidFile, file] of pidFiles) {
			if (isMaster(masters.get(file))) continue;
			const pid = Number(readIfVisible(pidFile));
			if (isMaster(pid)) masters.set(file, pid);
		}
	}

	return {
		look() {
			const findUnseen = () => files.filter((file) => !isMaster(masters.get(file)));
			for (const file of findUnseen()) pidFiles.set(findPidFile(file), file);
			findMasters();

			for (const file of findUnseen())
				for (const { pid, directory } of findMastersByPrefix(file)) {
					masters.set(file, pid);
					pidFiles.set(resolve(directory, "nginx.pid"), file);
					links.set(file, resolve(directory, "nginx.conf"));
				}
		},
		problem() {
			findMasters();
			const file = files.find((each) => masters.has(each) && !isMaster(masters.get(each)));
			if (file !== undefined) return `the nginx of ${file} has stopped; start it again`;

			const [target, link] = [...links].find(([each, path]) => leadsElsewhere(path, each)) ?? [];
			return link && `nginx loads ${link}, which no longer leads to ${target}; restore the link, and reload nginx`;
		},
		affects(destination) {
			const file = findMainFile(destination) ?? "";
			const link = links.get(file);
			return (masters.has(file) && !isMaster(masters.get(file))) || (link !== undefined && leadsElsewhere(link, file));
		},
	};
}

function findMainFile(destination: string): string | undefined {
	if (basename(destination) === "nginx.conf") return destination;
	return resolve(destination).startsWith(nginxDirectory) ? `${nginxDirectory}nginx.conf` : undefined;
}

function leadsElsewhere(link: string, file: string): boolean {
	const [actual, wanted] = [link, file].map((path) => ifVisible(() => realpathSync(path)));
	return actual !== "" && wanted !== "" && actual !== wanted;
}

function isMaster(pid: number | undefined): boolean {
	return pid !== undefined && readProcFile(pid, "cmdline").startsWith("nginx: master process");
}

/** Returns the pid file that the configuration names, or else the one that examples/nginx/reload uses. */
function findPidFile(file: string): string {
	return resolve(dirname(file), pidDirectivePattern.exec(readIfVisible(file))?.[1] ?? "nginx.pid");
}

/** Finds an nginx that was started with `-p DIRECTORY`, where `nginx.conf` leads to the file, as in our unit. */
function findMastersByPrefix(file: string): readonly { readonly pid: number; readonly directory: string }[] {
	const target = ifVisible(() => realpathSync(file));
	const processes = hasProcessTable() && target !== "" ? listProcesses().filter(({ name }) => name === "nginx") : [];

	// A new worker has its master's title for a moment.
	const oldest = processes.filter(({ parent }) => !isMaster(parent));
	return oldest.flatMap(({ pid }) => {
		const directory = /^nginx: master process .* -p (\/.*?\/) -/.exec(readProcFile(pid, "cmdline"))?.[1];
		const isLinked = directory !== undefined && ifVisible(() => realpathSync(`${directory}nginx.conf`)) === target;
		// In another container, it has another ID, and its successor could not be found.
		return isLinked && Number(readIfVisible(`${directory}nginx.pid`)) === pid ? { pid, directory } : [];
	});
}

function readIfVisible(path: string): string {
	return ifVisible(() => readFileSync(path, "utf8"));
}

/** Returns an empty text if a file cannot be reached, because the status must not fail for that. */
function ifVisible(read: () => string): string {
	try {
		return read();
	} catch (error) {
		if (errorCode(error) === undefined) throw error;
		return "";
	}
}
