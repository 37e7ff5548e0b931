import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createConfigFiles } from "./config-file.ts";
import { sectionText } from "./section.ts";
import type { Server } from "./server.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "haproxy-file-"));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const text = (mode: string, ...ports: readonly number[]) => {
	const servers = ports.map(
		(port): Server => ({ name: `s${port}`, address: "10.0.0.1", port, weight: 1, state: "ready" }),
	);
	return `defaults\n\tmode ${mode}\nbackend api\n${sectionText({ backend: "api", slots: 0, options: "", servers })}\n`;
};

describe("HAProxy's files", () => {
	it("need a reload after a change of their structure, but not of their servers", async () => {
		const path = join(dir, "haproxy.cfg");
		const files = createConfigFiles();
		const compare = (next: string) => files.compare(path, next, true);
		expect(await compare("no servers of ours")).toBe("foreign");
		expect(await compare(text("http", 1))).toBe("other");
		writeFileSync(path, text("http", 1));
		await files.loaded([path]);
		expect(await compare(text("http", 1, 2))).toBe("same");
		expect(await compare(text("tcp", 1, 2))).toBe("other");
		// The command failed, so it is retried when the servers change.
		expect(await compare(text("tcp", 2))).toBe("other");
		await files.loaded([path]);
		expect(await compare(text("tcp"))).toBe("same");
	});

	it("are compared with the file that exists at the start", async () => {
		const path = join(dir, "haproxy.cfg");
		writeFileSync(path, text("http", 1));
		expect(await createConfigFiles().compare(path, text("http", 2), true)).toBe("same");
		expect(await createConfigFiles().compare(path, text("tcp", 1), true)).toBe("other");
	});

	it("are loaded by the next program if one was killed between the replacement and the end of the command", async () => {
		const path = join(dir, "haproxy.cfg");
		const mark = join(dir, ".haproxy.cfg.reload");
		writeFileSync(path, text("http", 1));
		await createConfigFiles().compare(path, text("tcp", 1), true);
		writeFileSync(path, text("tcp", 1));
		expect(existsSync(mark)).toBe(true);
		const next = createConfigFiles();
		expect(await next.compare(path, text("tcp", 1), true)).toBe("other");
		await next.loaded([path]);
		expect(existsSync(mark)).toBe(false);
		expect(await createConfigFiles().compare(path, text("tcp", 1), true)).toBe("same");
	});

	it("that were restored are the ones that HAProxy has loaded", async () => {
		const path = join(dir, "haproxy.cfg");
		writeFileSync(path, text("http", 1));
		const files = createConfigFiles();
		expect(await files.compare(path, text("tcp", 1), true)).toBe("other");
		await files.loaded([path], true);
		expect(await files.compare(path, text("http", 2), true)).toBe("same");
	});
});
