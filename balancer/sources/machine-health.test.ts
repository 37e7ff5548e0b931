import { expect, it } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { MachineHealth } from "./machine-health.ts";

type Checks = Awaited<ReturnType<Client["agent"]["checks"]>>;

/** Starts to follow an agent that has these checks, or that cannot be reached. */
async function start(dir: string, checkIds?: readonly string[]) {
	const clock = new FakeClock();
	const unreachable = createClient({ address: `unix://${dir}/none.sock` });
	const error: unknown = await unreachable.agent.checks().catch((each: unknown) => each);
	unreachable.close();

	const checks = async () => {
		if (checkIds === undefined) throw error;
		return Object.fromEntries(checkIds.map((id) => [id, {}])) as Checks;
	};
	const signal = new AbortController().signal;
	const client = { agent: { checks } };
	const health = new MachineHealth(dir, { client, clock, log: silentLogger, signal, onChange() {} });
	void health.run();
	await clock.advanceAsync(2_000);
	return { health, clock };
}

it("fails until the agent has answered, and keeps its last answer across restarts", async () => {
	const dir = scratchDir().path();
	const results = [];
	for (const checkIds of [undefined, [], undefined, ["_node_maintenance"], undefined])
		results.push((await start(dir, checkIds)).health.isInService);
	expect(results).toEqual([false, true, true, false, false]);
});

it("fails during a stop, but not after the next start", async () => {
	const dir = scratchDir().path();
	const { health, clock } = await start(dir, []);
	const left = health.leave();
	expect(health.isInService).toBe(false);

	await clock.advanceAsync(3_000);
	await left;
	expect((await start(dir)).health.isInService).toBe(true);
});
