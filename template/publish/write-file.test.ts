import {
	chmodSync,
	lstatSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type WriteSettings, writeRendered } from "./write-file.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "template-write-"));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const write = (name: string, text: string, more: Partial<WriteSettings> = {}, dry = false) =>
	writeRendered(
		{ destination: join(dir, name), backup: false, createDirs: true, ...more },
		new TextEncoder().encode(text),
		{ dry },
	);
const mode = (name: string) => statSync(join(dir, name)).mode & 0o7777;
const read = (name: string) => readFileSync(join(dir, name), "utf8");

describe("writing a rendered file", () => {
	it("creates directories and a file with mode 0644", async () => {
		expect(await write("a/b/out", "x")).toEqual({ changed: true });
		expect(read("a/b/out")).toBe("x");
		expect([mode("a/b/out"), mode("a/b")]).toEqual([0o644, 0o755]);
	});

	it("keeps the mode of an existing file unless another is given", async () => {
		writeFileSync(join(dir, "out"), "old");
		chmodSync(join(dir, "out"), 0o640);
		await write("out", "new");
		expect(mode("out")).toBe(0o640);
		await write("out", "newer", { mode: 0o600 });
		expect(mode("out")).toBe(0o600);
	});

	it("replaces a symbolic link and not its target with -compat", async () => {
		writeFileSync(join(dir, "target"), "old");
		symlinkSync(join(dir, "target"), join(dir, "out"));
		await write("out", "new", { compat: true });
		expect(lstatSync(join(dir, "out")).isSymbolicLink()).toBe(false);
		expect(read("target")).toBe("old");
	});

	it("keeps the previous content as a backup", async () => {
		await write("out", "1", { backup: true });
		expect(readdirSync(dir)).toEqual(["out"]);
		await write("out", "2", { backup: true });
		await write("out", "3", { backup: true });
		expect(read("out.bak")).toBe("2");
	});

	it("changes nothing with -dry", async () => {
		expect(await write("n/out", "x", {}, true)).toEqual({ changed: true });
		expect(readdirSync(dir)).toEqual([]);
	});

	it("fails with one line that names the destination, and keeps only the old file", async () => {
		writeFileSync(join(dir, "plain"), "old");
		await expect(write("plain/out", "x")).rejects.toThrow(/cannot write .*plain\/out: .*is a file, not a directory/);
		await expect(write("none/out", "x", { createDirs: false })).rejects.toThrow("parent directory is missing");
		await expect(write(".", "x")).rejects.toThrow("is a directory");
		await expect(write("out", "x", { user: "no-such-user" })).rejects.toThrow("unknown user no-such-user");
		await expect(writeRendered({ destination: "", backup: false, createDirs: true }, new Uint8Array())).rejects.toThrow(
			"missing destination",
		);
		expect(readdirSync(dir)).toEqual(["plain"]);
		expect(read("plain")).toBe("old");
	});
});
