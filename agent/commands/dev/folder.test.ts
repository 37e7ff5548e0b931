import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { takeFolder } from "./folder.ts";

let root: string;
beforeEach(() => {
	root = mkdtempSync(join(tmpdir(), "disco-folder-"));
});
afterEach(() => rmSync(root, { recursive: true }));

it("puts the socket into a private temporary folder, and leaves nothing behind", () => {
	vi.stubEnv("TMPDIR", root);
	const { socket, release } = takeFolder(join(root, "a", "b"));
	expect(dirname(dirname(socket))).toBe(root);
	expect(statSync(dirname(socket)).mode & 0o777).toBe(0o700);
	release();
	expect(readdirSync(root)).toEqual([]);
});

it("puts the socket next to the rendered file if there is no temporary folder", () => {
	vi.stubEnv("TMPDIR", join(root, "missing"));
	const folder = join(root, "a");
	const { socket, release } = takeFolder(folder);
	expect(dirname(socket)).toBe(folder);
	release();
	expect(existsSync(folder)).toBe(false);
});
