import { chmodSync, existsSync, renameSync, rmSync, statSync, utimesSync } from "node:fs";
import { expect, it } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { silentLogger } from "../log/index.ts";
import { explainForeignFiles, WrittenFiles } from "./foreign-files.ts";

async function prepare() {
	const dir = scratchDir();
	const path = dir.path("app.conf");
	const warnings: string[] = [];
	const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
	const files = new WrittenFiles((text: string) => Buffer.from(text), log);

	async function write(text = "ours") {
		dir.write("app.conf", text);
		await files.record(path, text);
	}
	await write();
	return { dir, path, files, warnings, write, compare: () => files.compare([path]) };
}

it("does not take a new mode for a foreign change", async () => {
	const { dir, path, compare } = await prepare();
	utimesSync(dir.path("."), 1, 1);
	chmodSync(path, 0o640);
	expect(await compare()).toEqual({ foreign: [], mayRewrite: false });
});

it("reports once that a file was moved away and back, because its program may have loaded another one", async () => {
	const { path, compare } = await prepare();
	// The clock of a file system is coarse.
	const { ctimeMs } = statSync(path);
	while (statSync(path).ctimeMs === ctimeMs) {
		renameSync(path, `${path}.old`);
		renameSync(`${path}.old`, path);
	}
	expect(await compare()).toEqual({ foreign: [], mayRewrite: false, wasReplaced: true });
	expect(await compare()).toEqual({ foreign: [], mayRewrite: false });
});

it("reports a file that is written with its own text at most three times in a row, and not if its command does that", async () => {
	const { path, files, compare } = await prepare();
	utimesSync(path, 9, 9);
	await files.allowEditsByCommand(() => [path])();

	const reports = [];
	for (let time = 1; time <= 5; time++) {
		reports.push((await compare()).wasReplaced === true);
		utimesSync(path, time, time);
	}
	expect(reports).toEqual([false, true, true, true, false]);

	for (let time = 0; time <= 10; time++) expect((await compare()).wasReplaced).toBeUndefined();
	utimesSync(path, 7, 7);
	expect((await compare()).wasReplaced).toBe(true);
});

it("does not take a change of the mode by a later run of the command for a replacement", async () => {
	const { dir, path, files, compare } = await prepare();
	const afterCommand = files.allowEditsByCommand(() => [path]);
	await afterCommand();

	dir.write(".app.conf.pending", "");
	chmodSync(path, 0o640);
	await afterCommand();
	expect((await compare()).wasReplaced).toBeUndefined();
});

it("notices a replacement before a later run of a command that does not touch its file", async () => {
	const { path, files, compare } = await prepare();
	const afterCommand = files.allowEditsByCommand(() => [path]);
	await afterCommand();

	utimesSync(path, 1, 1);
	await afterCommand();
	expect((await compare()).wasReplaced).toBe(true);
});

it.each([
	[0o600, 0o644],
	[0o644, 0o600],
])("keeps a foreign text private if the file had the mode %o and has %o", async (before, after) => {
	const { dir, path, files, warnings, write, compare } = await prepare();
	chmodSync(path, before);
	await write();
	dir.write("app.conf", "mine");
	chmodSync(path, after);

	expect(await compare()).toEqual({ foreign: [path], mayRewrite: true });
	await files.keepForeign(path);
	const copy = dir.path(".app.conf.foreign");
	expect([dir.read(".app.conf.foreign"), statSync(copy).mode & 0o777]).toEqual(["mine", 0o600]);
	expect(warnings).toEqual([expect.stringContaining(copy)]);
});

it("notices a deleted file", async () => {
	const { dir, path, files, compare } = await prepare();
	rmSync(path);
	expect((await compare()).foreign).toEqual([path]);
	await files.keepForeign(path);
	expect(existsSync(dir.path(".app.conf.foreign"))).toBe(false);
});

it("stops after three rewrites in a row, until the text changes", async () => {
	const { dir, path, files, write, compare } = await prepare();
	const allowed: boolean[] = [];
	for (const text of ["ours", "ours", "ours", "newer", "newer"]) {
		dir.write("app.conf", "a foreign text");
		allowed.push((await compare()).mayRewrite);
		await files.keepForeign(path);
		await write(text);
	}
	expect(allowed).toEqual([true, true, true, false, true]);
	expect(explainForeignFiles([path])).toContain(path);
});

it.each([
	["accepts a command that always edits its file", [true, true], []],
	["notices a change during one run of a command that does not", [false, true], [expect.any(String)]],
])("%s", async (_, edits, foreign) => {
	const { dir, path, files, write, compare } = await prepare();
	const afterCommand = files.allowEditsByCommand(() => [path]);
	for (const isEdited of edits) {
		await write();
		if (isEdited) dir.write("app.conf", "edited");
		await afterCommand();
	}
	expect((await compare()).foreign).toEqual(foreign);
});

it("does not take one foreign change for the edits of the two runs that follow it", async () => {
	const { dir, path, files, compare } = await prepare();
	const afterCommand = files.allowEditsByCommand(() => [path]);
	await afterCommand();

	dir.write("app.conf", "a foreign text");
	await afterCommand();
	await afterCommand();
	expect((await compare()).foreign).toEqual([path]);
});
