import { expect, it } from "vitest";
import { DiscoError } from "../../lib/errors.ts";
import { newHost } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { freePort, startAgent, type TestAgent, temporaryDir } from "./support.ts";

const host = newHost();
const kills = process.env["DISCO_EXPLORE"] === undefined ? 6 : 20;

/** The acknowledged writes: the last value of each key, and the IDs of registered services. */
interface Acknowledged {
	readonly values: Map<string, string>;
	readonly services: Set<string>;
}

/**
 * Writes as fast as possible until the agent is killed. A write that got no response may or may not have been stored.
 */
async function writeUntilGone(agent: TestAgent, round: number, worker: number, known: Acknowledged): Promise<void> {
	for (let each = 0; ; each++) {
		const key = `w${worker}`;
		const value = `${round}.${each}`;
		try {
			if (worker === 0) {
				const id = `s-${round}-${each}`;
				await agent.client.agent.registerService({ ID: id, Name: "s", Port: 1000 + (each % 1000), Tags: [id] });
				known.services.add(id);
				// Deregister some services, which must also survive the kill.
				if (each % 3 === 2) {
					const gone = `s-${round}-${each - 1}`;
					known.services.delete(gone);
					await agent.client.agent.deregisterService(gone);
					known.services.delete(gone);
				}
			} else {
				await agent.client.kv.put(key, value);
				known.values.set(key, value);
			}
		} catch (error) {
			if (error instanceof DiscoError) return;
			throw error;
		}
	}
}

it(`loses no acknowledged write when it is killed ${kills} times at random moments`, async () => {
	const dir = temporaryDir();
	const httpPort = await freePort(host);
	const known: Acknowledged = { values: new Map(), services: new Set() };

	for (let round = 0; round < kills; round++) {
		const agent = await startAgent(host, { dir, httpPort });
		for (const [key, value] of known.values) {
			const kept = (await agent.client.kv.raw(key)).value?.toString() ?? "nothing";
			// The write after the last acknowledged one may have been stored even though it got no response.
			expect(isSameOrLater(kept, value), `${key} is ${kept}, acknowledged was ${value}`).toBe(true);
		}
		const here = await agent.client.agent.services();
		const inCatalog = new Set((await agent.client.catalog.service("s")).value.map(({ ServiceID }) => ServiceID));
		for (const id of known.services) {
			expect(here, `service ${id} at the agent`).toHaveProperty([id]);
			expect(inCatalog.has(id), `service ${id} in the catalog`).toBe(true);
		}
		const writers = [0, 1, 2, 3].map((worker) => writeUntilGone(agent, round, worker, known));
		// On a busy machine, the first response may take longer than the random pause.
		await eventually("the first registration", async () => known.services.has(`s-${round}-0`));
		await new Promise((resolve) => setTimeout(resolve, Math.random() * 250));
		await agent.kill("SIGKILL");
		await Promise.all(writers);
	}

	expect(known.values.size).toBe(3);
	expect(known.services.size).toBeGreaterThanOrEqual(kills);
}, 240_000);

/** Returns whether `kept` is `acknowledged` (`ROUND.COUNT`) or a later value. */
function isSameOrLater(kept: string, acknowledged: string): boolean {
	const [keptRound = -1, keptCount = -1] = kept.split(".").map(Number);
	const [round = 0, count = 0] = acknowledged.split(".").map(Number);
	return keptRound > round || (keptRound === round && keptCount >= count);
}
