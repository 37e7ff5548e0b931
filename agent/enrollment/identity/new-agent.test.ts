import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { forgetNewAgent, loadOrCreateNewAgent } from "./new-agent.ts";

let dir: string;
beforeEach(async () => {
	dir = await mkdtemp(join(tmpdir(), "disco-new-agent-"));
});
afterEach(() => rm(dir, { recursive: true }));

it("keeps the key and ID of a new agent until it was admitted", async () => {
	const first = await loadOrCreateNewAgent(dir, "");
	const again = await loadOrCreateNewAgent(dir, "");
	expect(again.nodeId).toBe(first.nodeId);
	expect(again.privateKey.equals(first.privateKey)).toBe(true);
	expect((await stat(join(dir, "cluster", "new-agent.json"))).mode & 0o777).toBe(0o600);
	await forgetNewAgent(dir);
	expect((await loadOrCreateNewAgent(dir, "")).privateKey.equals(first.privateKey)).toBe(false);
});

it("makes another key for another ID", async () => {
	const first = await loadOrCreateNewAgent(dir, "");
	const other = await loadOrCreateNewAgent(dir, "00000000-0000-4000-8000-000000000002");
	expect(other.nodeId).toBe("00000000-0000-4000-8000-000000000002");
	expect(other.privateKey.equals(first.privateKey)).toBe(false);
});
