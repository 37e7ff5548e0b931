import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/fake-clock.ts";
import { openLogFile } from "./log-file.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "disco-log-"));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const parts = (clock: FakeClock) => ({ clock, onProblem: (text: string) => expect.unreachable(text) });

/** Returns the contents of the log files by name. Times in the names are replaced by `TIME`. */
const contents = () =>
	readdirSync(dir)
		.sort()
		.map((name) => [name.replace(/\d{19}/, "TIME"), readFileSync(join(dir, name), "utf8")]);

function writeLines(compat: boolean): void {
	const clock = new FakeClock(Date.now());
	const settings = { path: join(dir, "agent.log"), sizeBytesMax: 8, ageMsMax: 1000, filesMax: 1 };
	const log = openLogFile(settings, { ...parts(clock), compat });

	for (const [line, laterMs] of [
		["first\n", 1],
		["second\n", 1],
		["full\n", 1],
		["old\n", 1000],
	] as const) {
		clock.advance(laterMs);
		log.write(line);
	}

	log.close();
	log.write("closed\n");
}

it("keeps the newest lines under the plain name, and so many old files", () => {
	writeFileSync(join(dir, "agent-notes.log"), "stays");
	writeLines(false);
	expect(contents()).toEqual([
		["agent-TIME.log", "full\n"],
		["agent-notes.log", "stays"],
		["agent.log", "old\n"],
	]);
});

it("gives every file a time with -compat", () => {
	writeLines(true);
	expect(contents()).toEqual([
		["agent-TIME.log", "full\n"],
		["agent-TIME.log", "old\n"],
	]);
});

it("goes on in the file of an earlier run", () => {
	writeFileSync(join(dir, "agent.log"), "before\n");
	const settings = { path: join(dir, "agent.log"), sizeBytesMax: 0, ageMsMax: 86_400_000, filesMax: 0 };
	const log = openLogFile(settings, parts(new FakeClock(Date.now())));
	log.write("after\n");
	log.close();
	expect(contents()).toEqual([["agent.log", "before\nafter\n"]]);
});

it("begins a new file when another program has moved or removed it", () => {
	const clock = new FakeClock(Date.now());
	const settings = { path: join(dir, "agent"), sizeBytesMax: 0, ageMsMax: 86_400_000, filesMax: 0 };
	const log = openLogFile(settings, parts(clock));
	log.write("one\n");
	renameSync(join(dir, "agent.log"), join(dir, "agent.log.1"));
	clock.advance(2000);
	log.write("two\n");
	log.close();
	expect(contents()).toEqual([
		["agent.log", "two\n"],
		["agent.log.1", "one\n"],
	]);
});

it("says which directory is missing", () => {
	const settings = { path: join(dir, "none", "agent.log"), sizeBytesMax: 0, ageMsMax: 1000, filesMax: 0 };
	expect(() => openLogFile(settings, parts(new FakeClock()))).toThrow(/log_file .*none.* cannot be written/);
});
