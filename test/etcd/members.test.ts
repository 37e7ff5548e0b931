import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { errorCode } from "../../lib/errors.ts";
import { newHost } from "../support/addresses.ts";
import { type EtcdCluster, startEtcd } from "../support/etcd.ts";
import { eventually } from "../support/programs.ts";
import { type TestServer, testServer } from "./server.ts";

/** How long writers and faults run. */
const faultsMs = 30_000;

/** Errors that mean that a write was not executed, so it is safe to retry. */
const refusals: ReadonlySet<string> = new Set(["NO_LEADER", "LOG_BUSY", "LOG_UNAVAILABLE"]);

/**
 * Tests failures of individual members of an etcd cluster. They take minutes, so they run only in the release suite.
 */
describe("three members of etcd", () => {
	let etcd: EtcdCluster;
	let servers: readonly TestServer[];
	beforeAll(async () => {
		etcd = await startEtcd({ members: 3, host: newHost() });
		servers = ["s1", "s2", "s3"].map((id) =>
			testServer(etcd, { id, snapshotAfterEntries: 1_000, trailingEntries: 100 }),
		);
		await Promise.all(servers.map(({ log }) => log.start()));
	});
	afterAll(async () => {
		await Promise.all(servers.map(({ log }) => log.close()));
		await etcd.stop();
	});

	const leader = () => servers.find(({ log }) => log.state().role === "leader");
	const writes = (text: string) => eventually(`the write of ${text}`, () => leader()?.write(text), 60_000);
	const same = () =>
		eventually("all servers have the same state", () => {
			const [first = "", ...others] = servers.map(({ machine }) => machine.items.join());
			return others.every((items) => items === first);
		});

	test("continue while one is frozen or dead, and after all were away", async () => {
		await writes("first");
		for (const member of etcd.members) {
			member.freeze();
			await writes(`while ${member.port} is frozen`);
			member.thaw();
			await member.kill();
			await writes(`while ${member.port} is dead`);
			await member.start();
		}

		for (const member of etcd.members) member.freeze();
		await eventually("no server leads", () => leader() === undefined);
		await expect(servers[0]?.write("nowhere")).rejects.toMatchObject({ code: "NO_LEADER" });
		expect(servers[0]?.machine.items).toContain("first");

		for (const member of etcd.members) member.thaw();
		await writes("last");
		await same();
	}, 300_000);

	test("apply each acknowledged write once, whatever fails", async () => {
		const random = fakeRandom(1);
		const pick = <Item>(items: readonly Item[]) => items[Math.floor(random.next() * items.length)] as Item;
		const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
		const untilMs = performance.now() + faultsMs;
		const acknowledged = new Map<string, number>();

		const writer = async (name: number) => {
			for (let count = 0; performance.now() < untilMs; count++) {
				const text = `${name}.${count}`;
				for (let isDone = false; !isDone; )
					try {
						const index = await leader()?.write(text);
						isDone = index !== undefined;
						if (index !== undefined) acknowledged.set(text, index);
						else await pause(20);
					} catch (error) {
						isDone = !refusals.has(errorCode(error) ?? "");
						await pause(20);
					}
			}
		};

		const faults = async () => {
			while (performance.now() < untilMs) {
				const member = pick(etcd.members);
				const server = pick([leader() ?? servers[0], ...servers]) as TestServer;
				const [begin, end] = pick([
					[() => member.freeze(), () => member.thaw()],
					[() => member.kill(), () => member.start()],
					[() => server.cut(), () => server.connect()],
				]);
				await begin?.();
				await pause(200 + random.next() * 3_000);
				await end?.();
				await pause(random.next() * 1_000);
			}
		};

		await Promise.all([faults(), ...Array.from({ length: 16 }, (_, name) => writer(name))]);
		await writes("end");
		await same();

		const items = servers[0]?.machine.items ?? [];
		expect(new Set(items).size).toBe(items.length);
		expect(acknowledged.size).toBeGreaterThan(100);

		const applied = new Set(items);
		expect([...acknowledged.keys()].filter((text) => !applied.has(text))).toEqual([]);
		process.stdout.write(`${acknowledged.size} acknowledged writes of ${items.length} applied ones\n`);
	}, 300_000);
});
