import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { openSyslog } from "./log/syslog.ts";
import { findUserId } from "./node/accounts.ts";
import { tryFlock } from "./process/flock.ts";

test.each<[string, (dir: string) => unknown]>([
	["flock", tryFlock],
	["id", () => findUserId("no-such-user")],
	["logger", () => openSyslog("LOCAL0", () => undefined).close()],
])("%s does not get the secrets of DNS providers", async (name, run) => {
	const dir = mkdtempSync(join(tmpdir(), "disco-utility-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const seen = join(dir, "seen");
	const script = `#!/bin/sh\necho "$OTHER:$CF_DNS_API_TOKEN" > ${seen}\necho failed >&2\nexit 1\n`;
	writeFileSync(join(dir, name), script, { mode: 0o755 });
	vi.stubEnv("PATH", `${dir}:${process.env["PATH"]}`);
	vi.stubEnv("OTHER", "other");
	vi.stubEnv("CF_DNS_API_TOKEN", "secret");
	await run(dir);
	await expect.poll(() => existsSync(seen) && readFileSync(seen, "utf8")).toBe("other:\n");
});
