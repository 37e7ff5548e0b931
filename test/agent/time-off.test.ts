import { setTimeout as sleep } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { leaderlessSinceMs } from "../../protocol/api/timeline.ts";
import { newHost } from "../support/addresses.ts";
import { succeed } from "../support/programs.ts";
import { startAgent, temporaryDir } from "./support.ts";

it.each(["SIGTERM", "SIGKILL"] as const)("a single server records since when it was off after %s", async (signal) => {
	const [host, dir] = [newHost(), temporaryDir()];
	let agent = await startAgent(host, { dir });
	onTestFinished(() => agent.kill("SIGKILL"));
	const writtenMs = Date.now();
	await agent.client.kv.put("k", "v");
	await agent.kill(signal);
	const stoppedMs = Date.now();

	// The time that the server is off is the input of this test.
	await sleep(10_000);
	agent = await startAgent(host, { dir });
	const readEntries = async () => (await agent.client.timeline.changes({ kinds: ["leader"] })).value.Entries;
	await expect.poll(readEntries).toHaveLength(1);

	const [sinceMs] = (await readEntries()).map(leaderlessSinceMs);
	expect(sinceMs).toBeGreaterThanOrEqual(writtenMs);
	expect(sinceMs).toBeLessThanOrEqual(stoppedMs);
});

it("a server whose log has failed keeps serving stale reads", async () => {
	const agent = await startAgent(newHost(), { dir: temporaryDir() });
	onTestFinished(() => agent.kill("SIGKILL"));
	await agent.client.kv.put("k", "v");
	await succeed("prlimit", [`--pid=${agent.child.pid}`, "--fsize=200000"]);
	await expect(agent.client.kv.put("large", "x".repeat(400_000))).rejects.toMatchObject({ code: "HTTP_STATUS" });

	// The server looks for its leader once in this time.
	await sleep(6_000);
	expect(await (await fetch(`http://${agent.httpAddress}/v1/kv/k?stale&raw`)).text()).toBe("v");
});
