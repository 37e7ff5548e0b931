import { readFileSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { errorCode } from "../../lib/errors.ts";
import { readProcFile } from "../../lib/process/process-table.ts";

/** Matches the `pid` directive at the start of a line, and captures its path. */
const pidDirectivePattern = /^[ \t]*pid[ \t]+["']?([^"';\n]+)/m;

/** The distribution's nginx includes the files in this directory. */
const nginxDirectory = "/etc/nginx/";

/** Notices when an nginx that has run a rendered `nginx.conf`, or a file in its directory, stops. It needs Linux. */
export interface NginxWatch {
	/** Looks for the nginx of each file. Call it after the commands have run. */
	look(): void;
	/** Returns a message if an nginx that was found has stopped, and no other has replaced it. */
	problem(): string | undefined;
}

/** An nginx is missed only after it has been seen, because its pid file may belong to another container. */
export function createNginxWatch(destinations: readonly string[]): NginxWatch {
	const files = [...new Set(destinations.flatMap((path) => findMainFile(path) ?? []))];
	/** The ID of the last master process, by file. */
	const masters = new Map<string, number>();
	/** The pid file that each file named when the commands last ran. */
	const pidFiles = new Map<string, string>();

	function findMasters(): void {
		for (const [file, pidFile] of pidFiles) {
			if (isMaster(masters.get(file))) continue;
			const pid = Number(readIfVisible(pidFile));
			if (isMaster(pid)) masters.set(file, pid);
		}
	}

	return {
		look() {
			for (const file of files) if (!isMaster(masters.get(file))) pidFiles.set(file, findPidFile(file));
			findMasters();
		},
		problem() {
			findMasters();
			const file = files.find((each) => masters.has(each) && !isMaster(masters.get(each)));
			return file && `the nginx of ${file} has stopped; start it again`;
		},
	};
}

function findMainFile(destination: string): string | undefined {
	if (basename(destination) === "nginx.conf") return destination;
	return resolve(destination).startsWith(nginxDirectory) ? `${nginxDirectory}nginx.conf` : undefined;
}

function isMaster(pid: number | undefined): boolean {
	return pid !== undefined && readProcFile(pid, "cmdline").startsWith("nginx: master process");
}

/** Returns the pid file that the configuration names, or else the one that examples/nginx/reload uses. */
function findPidFile(file: string): string {
	return resolve(dirname(file), pidDirectivePattern.exec(readIfVisible(file))?.[1] ?? "nginx.pid");
}

/** Returns an empty text if a file cannot be read, because the status must not fail for that. */
function readIfVisible(path: string): string {
	try {
		return readFileSync(path, "utf8");
	} catch (error) {
		if (errorCode(error) === undefined) throw error;
		return "";
	}
}
