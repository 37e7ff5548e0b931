import {
	chmodSync,
	lchownSync,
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

	it("corrects the mode of a file with the same content, except with -compat", async () => {
		writeFileSync(join(dir, "out"), "x");
		chmodSync(join(dir, "out"), 0o600);
		expect(await write("out", "x", { mode: 0o644, compat: true })).toEqual({ changed: false });
		expect(await write("out", "x")).toEqual({ changed: false });
		expect(mode("out")).toBe(0o600);

		await write("out", "x", { mode: 0o2750, group: "7" });
		expect(mode("out")).toBe(0o2750);
		await write("out", "x", { mode: 0o644 });
		expect(mode("out")).toBe(0o644);
	});

	it("keeps the mode of an existing file unless another is given", async () => {
		writeFileSync(join(dir, "out"), "old");
		chmodSync(join(dir, "out"), 0o640);
		await write("out", "new");
		expect(mode("out")).toBe(0o640);
		await write("out", "newer", { mode: 0o600 });
		expect(mode("out")).toBe(0o600);
	});

	it("writes the target of a symbolic link, unless another user could have planted the link", async () => {
		symlinkSync("target", join(dir, "out"));
		await write("out", "first");
		await write("out", "second", { backup: true });
		expect([read("target"), read("out.bak")]).toEqual(["second", "first"]);

		lchownSync(join(dir, "out"), 1, 1);
		await expect(write("out", "third")).rejects.toThrow("another user's symbolic link");
		expect(read("target")).toBe("second");

		symlinkSync("loop", join(dir, "loop"));
		await expect(write("loop", "x")).rejects.toThrow("form a loop");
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

	it("sets the owner, keeps the one of an existing file, and writes again if only the owner changes", async () => {
		const owner = () => {
			const { uid, gid } = statSync(join(dir, "out"));
			return [uid, gid];
		};
		await write("out", "x", { user: "daemon", group: "7" });
		expect(owner()).toEqual([1, 7]);
		expect(await write("out", "y")).toEqual({ changed: true });
		expect(owner()).toEqual([1, 7]);
		expect(await write("out", "y", { user: "0" })).toEqual({ changed: true });
		expect(owner()).toEqual([0, 7]);
		expect(await write("out", "y", { user: "root", group: "7" })).toEqual({ changed: false });
		await expect(write("out", "z", { user: "nobody-there" })).rejects.toMatchObject({ code: "USER_UNKNOWN" });
		expect(read("out")).toBe("y");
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
