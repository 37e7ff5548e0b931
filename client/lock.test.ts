import { once } from "node:events";
import { expect, test } from "vitest";
import { startEmbeddedAgent } from "../test/support/embedded-agent.ts";
import { acquireLock } from "./lock.ts";

/** Starts an agent. `tryLock` gives up, and returns undefined, as soon as it would have to wait. */
async function setUp() {
	const agent = await startEmbeddedAgent();
	const tryLock = (holders: number, client = agent.client) => {
		const waiting = new AbortController();
		const { signal } = waiting;
		return acquireLock({
			client,
			prefix: "p",
			holders,
			name: "",
			monitorRetries: 0,
			signal,
			tell: () => waiting.abort(),
		});
	};
	return { ...agent, tryLock };
}

test.each([1, 2])("at most %i hold a lock, and the last one removes its key", async (holders) => {
	const { tryLock, direct } = await setUp();
	const held = [];
	for (let count = 0; count < holders; count++) held.push(await tryLock(holders));
	expect(held).not.toContain(undefined);

	for (const _ of [1, 2]) expect(await tryLock(holders)).toBeUndefined();
	await held.pop()?.release();
	held.push(await tryLock(holders));
	expect(held.map((each) => each?.lost.aborted)).toEqual(held.map(() => false));

	for (const each of held) await each?.release();
	expect((await direct.kv.list("p/")).value).toEqual([]);
});

test.each([1, 2])("a process that loses the race for the last of %i places does not hold the lock", async (holders) => {
	const { tryLock, before, direct } = await setUp();
	before("PUT /v1/kv/p/.lock", async () => {
		for (let count = 0; count < holders; count++) await tryLock(holders, direct);
	});
	expect(await tryLock(holders)).toBeUndefined();
});

test.each([
	[1, 2],
	[2, 1],
	[2, 3],
])("a lock for %i holders cannot be taken as one for %i", async (holders, other) => {
	const { tryLock, direct } = await setUp();
	await tryLock(holders);
	await expect(tryLock(other)).rejects.toMatchObject({ code: "LOCK_CONFLICT" });
	expect((await direct.kv.get("p/.lock")).value).toBeDefined();
});

test.each([1, 2])("one of %i holders learns that its session has ended", async (holders) => {
	const { tryLock, direct } = await setUp();
	const { lost } = (await tryLock(holders)) as { lost: AbortSignal };
	const whenLost = once(lost, "abort");

	for (const { ID } of (await direct.session.list()).value) await direct.session.destroy(ID);
	await whenLost;
	expect(lost.aborted).toBe(true);
});
