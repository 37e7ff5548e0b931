import { once } from "node:events";
import { lchownSync, symlinkSync } from "node:fs";
import { createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { resolveDestination } from "./destination.ts";

test("another user's symbolic link is followed only to that user's own file", () => {
	const dir = scratchDir({ own: "" });
	for (const name of ["own", "missing"]) symlinkSync(name, dir.path(`to-${name}`));
	expect(resolveDestination(dir.path("to-missing")).path).toMatch(/\/missing$/);

	// Only root can give files away. Any other user pretends to be someone else.
	if (process.getuid?.() === 0) for (const name of ["own", "to-own", "to-missing"]) lchownSync(dir.path(name), 1, 1);
	const spy = vi.spyOn(process, "getuid").mockReturnValue(0);
	onTestFinished(() => spy.mockRestore());

	expect(resolveDestination(dir.path("to-own")).path).toMatch(/\/own$/);
	expect(() => resolveDestination(dir.path("to-missing"))).toThrow("another user's symbolic link");
});

test("a device or a socket is never replaced with a file", async () => {
	const path = scratchDir().path("socket");
	const server = createServer().listen(path);
	await once(server, "listening");

	expect(resolveDestination("/dev/null").isStream).toBe(true);
	expect(() => resolveDestination(path)).toThrow("a socket");
	server.close();
});
