import { describe, expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/server-member.ts";
import type { Configuration } from "../raft/index.ts";
import { awaitExpectedServers } from "./bootstrap.ts";

function member(id: string, change: Partial<ServerMember> = {}): ServerMember {
	const defaults = { name: `s${id}`, address: `10.0.0.${id}:8300`, status: "alive", expect: 3 } as const;
	return {
		id,
		version: "1.14.4",
		engine: "raft",
		dataFormat: 4,
		bootstrap: false,
		voter: true,
		...defaults,
		...change,
	};
}

async function world(servers: ServerMember[], fetchPeers = async (_: string): Promise<readonly string[]> => []) {
	const clock = new FakeClock();
	const begun: Configuration[] = [];
	const lines: string[] = [];

	const expected = awaitExpectedServers({
		expect: 3,
		servers: () => servers,
		selfId: "1",
		hasLog: () => begun.length > 0,
		fetchPeers,
		begin: (configuration) => {
			begun.push(configuration);
			return true;
		},
		clock,
		logger: createLogger({ level: "info", clock, write: (line) => lines.push(line) }),
	});

	return { clock, begun, lines, expected, run: () => clock.advanceAsync(5_000) };
}

describe("bootstrap_expect", () => {
	it("begins with all that are there, by id, once so many are", async () => {
		const servers = [member("1"), member("3")];
		const { begun, run } = await world(servers);
		await run();
		expect(begun).toEqual([]);
		servers.push(member("2"));
		await run();
		expect(begun).toHaveLength(1);
		expect(begun[0]?.servers.map(({ id }) => id)).toEqual(["1", "2", "3"]);
	});

	it("logs how many servers are missing, once for each number", async () => {
		const servers = [member("1")];
		const { lines, run } = await world(servers);
		await run();
		servers.push(member("2"));
		await run();
		servers.push(member("3"));
		await run();
		expect(lines.map((line) => line.replace(/^.*\[INFO\] +/, "").trim())).toEqual([
			"waiting for 2 more servers to join before the cluster can start: expected=3 joined=1",
			"waiting for 1 more server to join before the cluster can start: expected=3 joined=2",
			"all expected servers have joined; starting the cluster: servers=3",
		]);
	});

	it("does not count who has failed, or has no vote", async () => {
		const { begun, run } = await world([member("1"), member("2", { status: "failed" }), member("3", { voter: false })]);
		await run();
		expect(begun).toEqual([]);
	});

	it.each([
		["one began by itself", { bootstrap: true, expect: 0 }],
		["one expects another number", { expect: 5 }],
	])("does not begin when %s", async (_, change) => {
		const { begun, run } = await world([member("1"), member("2"), member("3", change)]);
		await run();
		expect(begun).toEqual([]);
	});

	it("logs once that a server expects another number", async () => {
		const { lines, run } = await world([member("1"), member("2"), member("3", { expect: 5 })]);
		await run();
		await run();
		expect(lines).toEqual([expect.stringContaining("server=s3 theirs=5 ours=3")]);
	});

	it("does not begin when one is in a cluster already, and asks no more", async () => {
		let asked = 0;
		const { begun, run } = await world([member("1"), member("2"), member("3")], async (address) => {
			asked++;
			return address.startsWith("10.0.0.3") ? ["10.0.0.3:8300"] : [];
		});
		await run();
		await run();
		expect(begun).toEqual([]);
		expect(asked).toBe(2);
	});

	it("waits until all can be asked", async () => {
		let down = true;
		const { begun, run } = await world([member("1"), member("2"), member("3")], async () => {
			if (down) throw new Error("connection refused");
			return [];
		});
		await run();
		expect(begun).toEqual([]);
		down = false;
		await run();
		expect(begun).toHaveLength(1);
	});
});

it("a server that is no voter does not begin the cluster", async () => {
	const { begun, run } = await world([member("1", { voter: false }), member("2"), member("3"), member("4")]);
	await run();
	expect(begun).toEqual([]);
});

it("a server that gets a log while it asks the others does not begin another", async () => {
	let release = (_: string[]) => {};
	const reply = new Promise<string[]>((resolve) => {
		release = resolve;
	});
	const { begun, run } = await world([member("1"), member("2"), member("3")], () => reply);
	await run();
	begun.push({ servers: [] });
	release([]);
	await run();
	expect(begun).toHaveLength(1);
});
