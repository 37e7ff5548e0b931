import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { claimDirectory } from "./directory.ts";

let root: string;
beforeEach(() => {
	root = mkdtempSync(join(tmpdir(), "disco-folder-"));
});
afterEach(() => {
	vi.unstubAllEnvs();
	rmSync(root, { recursive: true });
});

it("puts the balancer's data into a private temporary directory, and leaves nothing behind", () => {
	vi.stubEnv("TMPDIR", root);
	const { data, release } = claimDirectory(join(root, "a", "b"));
	expect(dirname(data)).toBe(root);
	expect(statSync(data).mode & 0o777).toBe(0o700);
	release();
	expect(readdirSync(root)).toEqual([]);
});

it("puts the balancer's data next to the rendered file if there is no temporary directory", () => {
	vi.stubEnv("TMPDIR", join(root, "missing"));
	const dir = join(root, "a");
	const { data, release } = claimDirectory(dir);
	expect(dirname(data)).toBe(dir);
	release();
	expect(existsSync(dir)).toBe(false);
});

it.each(["x".repeat(100), "a,b c"])(
	"avoids the temporary directory %s, in which HAProxy cannot create a socket",
	(name) => {
		vi.stubEnv("TMPDIR", join(root, name));
		const { data, release } = claimDirectory(join(root, "a"));
		release();
		expect(dirname(data)).toBe("/tmp");
	},
);

it("refuses the directory of another running process", () => {
	writeFileSync(join(root, "pid"), String(process.ppid));
	expect(() => claimDirectory(root)).toThrow("is in use");
});
