import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/clock.ts";
import { checkStart, startChild } from "./child.ts";

test("a program that is deleted just after its start is not mistaken for a shell builtin", async () => {
	const directory = mkdtempSync(join(tmpdir(), "disco-env-child-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	writeFileSync(join(directory, "app"), "#!/bin/sh\n", { mode: 0o755 });
	const command = { words: ["app 2>/dev/null"], killSignal: "SIGTERM", killTimeoutMs: 1_000, splayMs: 0 } as const;
	const variables = new Map([["PATH", directory]]);
	const path = process.env["PATH"];

	const starting = startChild({ command, variables, path, scope: "child", clock: nodeClock, logger: silentLogger });
	rmSync(join(directory, "app"));
	const child = await starting;
	await child.ended;

	expect(() => checkStart(command, variables, path, child)).toThrow("command app: no such program");
});
