import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { onTestFinished } from "vitest";

/** Creates a directory with these files, and removes it after the test. */
export function scratchDir(files: Readonly<Record<string, string>> = {}) {
	const root = mkdtempSync(join(tmpdir(), "disco-"));
	onTestFinished(() => rmSync(root, { recursive: true, force: true }));

	const path = (name = "") => resolve(root, name);
	const write = (name: string, text: string) => {
		mkdirSync(dirname(path(name)), { recursive: true });
		writeFileSync(path(name), text);
	};
	for (const [name, text] of Object.entries(files)) write(name, text);

	return {
		path,
		write,
		read: (name: string) => readFileSync(path(name), "utf8"),
		list: (name = "") => readdirSync(path(name)).sort(),
		/** Returns whether only the owner has access. */
		isPrivate: (name: string) => (statSync(path(name)).mode & 0o077) === 0,
	};
}
