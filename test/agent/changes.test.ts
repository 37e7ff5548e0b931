import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { acquireLock, type Client, createClient, kvText } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { consulProgram, startDevAgent } from "../support/dev-agents.ts";
import { createGate } from "../support/gate.ts";
import { eventually } from "../support/programs.ts";
import { startAgent } from "./support.ts";

/**
 * Tests how the typed client watches data and holds locks, using streams with disco's agent and blocking queries with
 * the real Consul.
 */
const consul = consulProgram();

describe.each(["disco", "consul"])("%s", (name) => {
	let client: Client;
	let address: string;
	let stop: () => Promise<void>;
	beforeAll(async () => {
		if (name === "disco") {
			const agent = await startAgent(newHost());
			[client, address, stop] = [agent.client, agent.httpAddress, () => agent.kill("SIGKILL")];
		} else {
			const agent = await startDevAgent([consul], newHost());
			[client, address, stop] = [agent.client, agent.address, () => agent.stop()];
		}
	});
	afterAll(() => stop?.());

	test("yields a service's instances and then each change, until the loop ends", async () => {
		const sizes: number[] = [];
		for await (const { value } of client.changes.service("web", { passing: true })) {
			if (sizes.at(-1) === value.length) continue;
			sizes.push(value.length);
			const id = `web-${sizes.length}`;
			if (sizes.length === 3) break;
			await client.agent.registerService({ Name: "web", ID: id, Port: 80 });
		}
		expect(sizes).toEqual([0, 1, 2]);
	});

	test("does not repeat the list of healthy instances when an unhealthy one changes", async () => {
		const sizes: number[] = [];
		for await (const { value } of client.changes.service("picky", { passing: true })) {
			sizes.push(value.length);
			if (value.length > 0) break;
			const sick = { Name: "picky", ID: "picky-1", Port: 80, Check: { TTL: "1h", Status: "critical" as const } };
			await client.agent.registerService(sick);
			await client.agent.registerService({ Name: "picky", ID: "picky-2", Port: 80 });
		}
		expect(sizes).toEqual([0, 1]);
	});

	test("ends the session of a lock whose release fails", async () => {
		const broken: Client["kv"] = {
			...client.kv,
			put: (key, value, options) =>
				options?.release === undefined ? client.kv.put(key, value, options) : Promise.reject(new Error("no answer")),
		};
		const lock = await acquireLock({
			...{ client: { kv: broken, session: client.session }, prefix: "stuck", holders: 1, name: "stuck" },
			...{ monitorRetries: 3, signal: new AbortController().signal, tell: () => {} },
		});
		await expect(lock?.release()).rejects.toThrow("no answer");
		expect((await client.session.list()).value.map(({ Name }) => Name)).not.toContain("stuck");
	});

	test("follows a key until the signal is aborted, also while the agent is away", async () => {
		const gate = createGate(address);
		await gate.up();
		const through = createClient({ address: gate.address });
		const ending = new AbortController();
		const seen: (string | undefined)[] = [];
		let failures = 0;

		const loop = (async () => {
			const options = { signal: ending.signal, backoff: { firstMs: 10, maxMs: 50 } };
			const onError = ({ error }: { readonly error: { readonly retryable: boolean } }) => {
				failures++;
				return error.retryable ? ("retry" as const) : ("stop" as const);
			};
			for await (const { value } of through.changes.key("app/a b", { ...options, onError })) {
				const text = value && kvText(value);
				if (seen.length === 0 || seen.at(-1) !== text) seen.push(text);
			}
		})();

		const until = (...expected: (string | undefined)[]) =>
			eventually(String(expected), () => seen.length === expected.length && String(seen) === String(expected));
		await until(undefined);
		await client.kv.put("app/a b", "1");
		await until(undefined, "1");
		await gate.down();
		await eventually("the loss", () => failures > 0);
		await client.kv.put("app/a b", "2");
		await gate.up();
		await until(undefined, "1", "2");
		await client.kv.delete("app/a b");
		await until(undefined, "1", "2", undefined);
		ending.abort();
		await loop;
		through.close();
		await gate.down();
	});

	test("ends with an error that a retry cannot fix", async () => {
		const changes = client.changes.key("");
		await expect(changes.next()).rejects.toMatchObject({ code: "HTTP_STATUS", status: 400 });
	});

	test("a lock has one holder and is released at the end of its block, and waiting can be cancelled", async () => {
		{
			await using held = await client.lock("jobs/backup");
			expect(held.lost.aborted).toBe(false);
			const signal = AbortSignal.timeout(500);
			await expect(client.lock("jobs/backup", { signal })).rejects.toMatchObject({ code: "REQUEST_ABORTED" });
		}
		await using again = await client.lock("jobs/backup");
		expect(again.lost.aborted).toBe(false);
	});

	test("a semaphore has the given number of holders, and one that loses it is notified", async () => {
		const [first, second] = [await client.semaphore("jobs/crawl", 2), await client.semaphore("jobs/crawl", 2)];
		let third = false;

		const waiting = client.semaphore("jobs/crawl", 2).then((held) => {
			third = true;
			return held;
		});
		await expect(client.semaphore("jobs/crawl", 3)).rejects.toMatchObject({ code: "LOCK_CONFLICT" });
		expect(third).toBe(false);

		await first.release();
		const held = await waiting;

		for (const { ID, Name } of (await client.session.list()).value) {
			if (Name === "disco client") await client.session.destroy(ID);
		}

		await eventually("both hear", () => second.lost.aborted && held.lost.aborted);
		await Promise.all([second.release(), held.release()]);
	});
});
