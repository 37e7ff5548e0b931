import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { forgetNewAgent, keptNewAgent } from "./new-agent.ts";

let folder: string;
beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "disco-new-agent-"));
});
afterEach(() => rm(folder, { recursive: true }));

it("keeps the key and ID of a new agent until it was admitted", async () => {
	const first = await keptNewAgent(folder, "");
	const again = await keptNewAgent(folder, "");
	expect(again.nodeId).toBe(first.nodeId);
	expect(again.privateKey.equals(first.privateKey)).toBe(true);
	expect((await stat(join(folder, "cluster", "new-agent.json"))).mode & 0o777).toBe(0o600);
	await forgetNewAgent(folder);
	expect((await keptNewAgent(folder, "")).privateKey.equals(first.privateKey)).toBe(false);
});

it("makes another key for another ID", async () => {
	const first = await keptNewAgent(folder, "");
	const other = await keptNewAgent(folder, "00000000-0000-4000-8000-000000000002");
	expect(other.nodeId).toBe("00000000-0000-4000-8000-000000000002");
	expect(other.privateKey.equals(first.privateKey)).toBe(false);
});
