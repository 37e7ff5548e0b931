import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { findExecutable } from "./executable.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-executable-"));
afterAll(() => rmSync(dir, { recursive: true }));
writeFileSync(join(dir, "tool"), "#!/bin/sh\n");
chmodSync(join(dir, "tool"), 0o755);
writeFileSync(join(dir, "plain"), "text");
writeFileSync(join(dir, "npm.CMD"), "");

test("looks up a name in PATH, and uses a path as it is", () => {
	expect(findExecutable("tool", `/nowhere:${dir}`)).toBe(join(dir, "tool"));
	expect(findExecutable(join(dir, "tool"), "")).toBe(join(dir, "tool"));
});

test.each([
	["none", "command none: not found in PATH"],
	["plain", "command plain: not found in PATH"],
	["/no/such", "command /no/such: no such file"],
	[join(dir, "plain"), "it is not executable"],
])("%s is refused", (name, message) => {
	expect(() => findExecutable(name, dir)).toThrow(message);
});

test("Windows: tries the known extensions, and a command line needs a shell", () => {
	expect(findExecutable("npm", dir, "win32")).toBe(join(dir, "npm.CMD"));
	expect(() => findExecutable("sh", dir, "win32")).toThrow(/needs a Unix shell: .* or use WSL$/);
});
