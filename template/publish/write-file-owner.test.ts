import {
	chmodSync,
	lchownSync,
	mkdtempSync,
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

describe("writing a rendered file as root", () => {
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
});
