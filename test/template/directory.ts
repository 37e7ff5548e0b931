import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach } from "vitest";
import { type Background, background, eventually, outcome } from "../support/programs.ts";

const program = "dist/disco-template.js";

/**
 * Gives each test a directory and functions that start programs. The directory and the programs are cleaned up after
 * the test.
 */
export function useDir() {
	let dir = "";
	const running: Background[] = [];

	beforeEach(({ onTestFinished }) => {
		const created = mkdtempSync(join(tmpdir(), "disco-template-e2e-"));
		dir = created;
		// These handlers run in reverse order, so the test's own ones have stopped their programs by then.
		onTestFinished(() => rmSync(created, { recursive: true, force: true }));
	});

	afterEach(async () => {
		await Promise.all(running.splice(0).map((one) => one.stop("SIGKILL")));
	});

	const path = (name: string) => join(dir, name);
	const content = (name: string) => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : undefined);
	return {
		path,
		content,
		file: (name: string, text: string) => writeFileSync(path(name), text),
		shows: (name: string, text: string) => eventually(`${name}: ${text}`, () => content(name) === text),
		/** Runs the program and waits for it to exit. */
		run: (...args: readonly string[]) => outcome(process.execPath, [program, ...args]),
		/** Runs the program in the background. */
		daemon(...args: readonly string[]): Background {
			const started = background(process.execPath, [program, ...args]);
			running.push(started);
			return started;
		},
	};
}
