import { randomBytes } from "node:crypto";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { List } from "../../agent/raft/testing/shared-tests.ts";
import { type EtcdCluster, startEtcd } from "../support/etcd.ts";
import { eventually } from "../support/programs.ts";
import { type TestServer, type TestServerOptions, testServer } from "./server.ts";

describe("a log in a real etcd", () => {
	let etcd: EtcdCluster;
	let prefix = "";
	let prefixes = 0;
	const open: TestServer[] = [];
	beforeAll(async () => {
		etcd = await startEtcd();
	});
	afterAll(() => etcd.stop());
	afterEach(async () => {
		await Promise.all(open.splice(0).map(({ log }) => log.close()));
		prefix = `disco/test${++prefixes}/`;
	});

	async function server(options: TestServerOptions = {}): Promise<TestServer> {
		const made = testServer(etcd, { prefix, leaseMs: 60_000, ...options });
		open.push(made);
		await made.log.start();
		return made;
	}
	const waitUntilLeader = ({ log }: TestServer) => eventually("this server leads", () => log.state().role === "leader");
	const same = (...servers: TestServer[]) =>
		eventually("all servers have the same state", () => {
			const states = servers.map(({ machine }) => JSON.stringify(machine.items));
			return new Set(states).size === 1;
		});

	test("is applied by every server, and continues after the leader's end", async () => {
		const first = await server({ id: "s1", leaseMs: 2_000 });
		await waitUntilLeader(first);
		const second = await server({ id: "s2" });
		expect(await first.write("a")).toBe(2);
		await expect(second.write("b")).rejects.toMatchObject({ code: "NO_LEADER" });

		await same(first, second);
		expect(second.log.leader()).toMatchObject({ id: "s1", address: "s1:8300" });
		first.cut();
		await waitUntilLeader(second);

		// The previous leader stepped down before another one could take over.
		expect(first.log.state().role).toBe("follower");
		expect(await second.write("b")).toBe(3);

		first.connect();
		await same(first, second);
		expect(first.machine.items).toEqual(["a", "b"]);

		await second.log.transferLeadership("s1");
		await waitUntilLeader(first);
		expect(await first.write("c")).toBe(4);

		await first.log.close();
		await waitUntilLeader(second);
		expect(second.machine.items).toEqual(["a", "b", "c"]);
	});

	test("is trimmed after a snapshot, with which a new server begins", async () => {
		const first = await server({ snapshotAfterEntries: 50, trailingEntries: 10 });
		await waitUntilLeader(first);
		// Values of 100 KB make a snapshot of several parts.
		const value = () => randomBytes(50_000).toString("hex");
		for (let at = 0; at < 60; at++) await first.write(value());
		await eventually("a snapshot", () => first.log.state().snapshotIndex >= 50);

		expect(first.log.stats()).toMatchObject({
			isReachable: true,
			hasNoSpace: false,
			version: expect.stringMatching(/^3/),
		});
		expect(first.log.stats().snapshotBytes).toBeGreaterThan(4_000_000);

		const second = await server({ id: "s2" });
		expect(second.machine.items).toEqual(first.machine.items);
		const pieces = new List();
		pieces.items = ["old", value()];

		const index = await first.log.restore({
			pieces: pieces.snapshot(),
			newestIndex: 500,
			yieldToEventLoop: async () => {},
		});
		expect(index).toBe(501);
		expect(first.machine.items).toEqual(pieces.items);

		await same(first, second);
		expect(await first.write("new")).toBe(502);
	});

	test("continues after etcd has compacted the revisions that a watch needs", async () => {
		const first = await server({ id: "s1" });
		await waitUntilLeader(first);
		const second = await server({ id: "s2" });
		second.cut();
		for (const text of ["a", "b", "c"]) await first.write(text);
		const { header } = (await etcd.post("kv/put", { key: "AA==" })) as {
			readonly header: { readonly revision: string };
		};
		await etcd.post("kv/compaction", { revision: header.revision, physical: true });
		second.connect();
		await same(first, second);
		expect(second.machine.items).toEqual(["a", "b", "c"]);
	});

	test("is refused to another datacenter", async () => {
		await server();
		await expect(server({ datacenter: "dc2" })).rejects.toMatchObject({
			code: "ENGINE_FOREIGN",
			message: expect.stringContaining("belongs to the datacenter dc1, not to dc2"),
		});
	});
});
