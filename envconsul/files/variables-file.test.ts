import { closeSync, existsSync, lstatSync, openSync, statSync, symlinkSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { VariablesFile } from "./variables-file.ts";

const content = Buffer.from("PASSWORD=new\n");
const open = (path: string) => new VariablesFile(path, silentLogger);

test.each([{}, { env: "PASSWORD=old\n" }])("only the owner can read the written file (before: %j)", async (files) => {
	const dir = scratchDir(files);
	const file = open(dir.path("env"));
	expect(file.read()?.toString()).toBe(files.env);

	await file.write(content);
	expect(statSync(file.path).mode & 0o777).toBe(0o600);
	expect([file.read(), file.isStream(), dir.list()]).toEqual([content, false, ["env"]]);
});

test("writes to the target of a link, and keeps the link", async () => {
	const dir = scratchDir({ target: "" });
	symlinkSync("target", dir.path("env"));

	await open(dir.path("env")).write(content);
	expect([dir.read("target"), lstatSync(dir.path("env")).isSymbolicLink()]).toEqual([`${content}`, true]);
});

test("marks the command as pending before the file changes, so that a crash cannot lose it", async () => {
	const dir = scratchDir({ env: "old" });
	const file = open(dir.path("env"));
	const set = file.mark.set.bind(file.mark);
	let whenMarked: unknown;
	file.mark.set = async () => {
		await set();
		whenMarked = [dir.list(), dir.read("env")];
	};

	await file.write(content, true);
	expect(whenMarked).toEqual([[".env.pending", "env"], "old"]);
	expect(file.read()).toEqual(content);
});

test("a stream is written, but neither read, replaced nor marked", async () => {
	const dir = scratchDir({ output: "earlier\n" });
	const descriptor = openSync(dir.path("output"), "a");
	onTestFinished(() => closeSync(descriptor));
	symlinkSync(`/dev/fd/${descriptor}`, dir.path("env"));
	const file = open(dir.path("env"));

	await file.write(content, true);
	expect([file.isStream(), file.read(), dir.list()]).toEqual([true, undefined, ["env", "output"]]);
	expect(dir.read("output")).toBe(`earlier\n${content}`);
});

test("a path that cannot be resolved is an error, and not a missing file", async () => {
	const dir = scratchDir();
	symlinkSync("loop", dir.path("loop"));
	const file = open(dir.path("loop"));
	const failure = { code: "FILE_NOT_WRITTEN", message: expect.stringContaining(file.path), cause: expect.any(Error) };

	expect(() => file.read()).toThrow(expect.objectContaining(failure));
	expect(() => file.isStream()).toThrow(expect.objectContaining(failure));
	await expect(file.write(content)).rejects.toMatchObject(failure);
});

test("a failed write is an error, and a marker that cannot be written is a warning", async () => {
	const warn = vi.fn();
	const file = new VariablesFile(scratchDir().path("missing/env"), { ...silentLogger, warn });

	await expect(file.write(content, true)).rejects.toMatchObject({ code: "FILE_NOT_WRITTEN" });
	expect([warn.mock.calls.length, existsSync(file.path)]).toEqual([1, false]);
});
