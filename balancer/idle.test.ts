import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { type Client, createClient } from "../client/index.ts";
import { Activity, type Clock } from "../lib/env/index.ts";
import { FakeClock } from "../lib/env/testing/index.ts";
import { silentLogger } from "../lib/log/index.ts";
import { nodeRandom } from "../lib/node/index.ts";
import { Balancer } from "./main.ts";
import { routesConfig } from "./settings/settings.ts";
import { QuorumMonitor } from "./sources/without-quorum.ts";

it("the inputs and side jobs wake an idle balancer at most 32 times a minute", async () => {
	const directory = mkdtempSync(join(tmpdir(), "disco-idle-"));
	// Like an agent whose data never changes, this server leaves all queries open.
	const agent = createServer((socket) => socket.on("error", () => socket.destroy()).resume());
	await once(agent.listen(join(directory, "agent.sock")), "listening");
	const client = createClient({ address: `unix://${directory}/agent.sock` });

	const simulated = new FakeClock();
	const firedMs: number[] = [];
	const clock: Clock = {
		nowMs: () => simulated.nowMs(),
		monotonicMs: () => simulated.monotonicMs(),
		after: (delayMs, callback) =>
			simulated.after(delayMs, () => {
				firedMs.push(simulated.monotonicMs());
				callback();
			}),
	};
	const activity = new Activity(clock);
	const balancer = new Balancer(routesConfig({ config: join(directory, "haproxy.cfg"), "data-dir": directory }), {
		...{ client, clock, activity, random: nodeRandom, log: silentLogger },
		...{ waitMs: 300_000, passive: false, environment: {}, onPartialsChanged() {}, onLoaded() {} },
	});
	await balancer.prepare();
	const running = balancer.run();
	onTestFinished(async () => {
		await Promise.all([balancer.close(), running]);
		client.close();
		agent.close();
		rmSync(directory, { recursive: true });
	});

	// The loops first open real files and sockets, and only then set their timers.
	await expect.poll(() => simulated.pendingCount, { timeout: 20_000 }).toBeGreaterThanOrEqual(18);
	await simulated.advanceAsync(120_000);
	firedMs.length = 0;
	await simulated.advanceAsync(60_000);

	expect(activity.isIdle).toBe(true);
	expect(new Set(firedMs).size).toBeLessThanOrEqual(32);
	expect(firedMs.length).toBeLessThanOrEqual(70);
}, 30_000);

it("an idle balancer notices a lost quorum within two seconds", async ({ signal }) => {
	const clock = new FakeClock();
	let leader = "10.0.0.1:8300";
	const client = { status: { leader: async () => leader }, agent: { checks: async () => ({}) } } as unknown as Client;
	const quorum = new QuorumMonitor();
	const context = { client, clock, activity: new Activity(clock), random: nodeRandom, waitMs: 0, signal };
	void quorum.run({ ...context, onChange() {} }, () => false);
	await clock.advanceAsync(60_100);

	leader = "";
	await clock.advanceAsync(2_000);
	expect(quorum.isLost).toBe(true);
});
