import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { onTestFinished } from "vitest";

const systemPath = [process.env["PATH"], "/usr/sbin", "/usr/lib/nagios/plugins"].join(delimiter);

export function findProgram(name: string): string {
	const found = systemPath.split(delimiter).find((directory) => existsSync(join(directory, name)));
	if (found === undefined) throw new Error(`${name} is not installed`);
	return join(found, name);
}

/** Returns a directory for `PATH` with only the commands of BusyBox, Node and these programs, as on Alpine. */
export function busyboxDirectory(programs: readonly string[]): string {
	const directory = mkdtempSync(join(tmpdir(), "disco-busybox-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));

	symlinkSync(process.execPath, join(directory, "node"));
	for (const name of programs) symlinkSync(findProgram(name), join(directory, name));

	execFileSync(findProgram("busybox"), ["--install", "-s", directory]);
	return directory;
}
