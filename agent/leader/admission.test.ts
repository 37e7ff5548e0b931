import { describe, expect, it, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/server-member.ts";
import { createAdmission } from "./admission.ts";

function member(id: string, change: Partial<ServerMember> = {}): ServerMember {
	const defaults = { name: `s${id}`, address: `10.0.0.${id}:8300`, status: "alive", expect: 0 } as const;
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

/** The ID of a server whose log is from before the cluster's recovery. */
const givenUpId = "99";
const stoppedAddress = "10.0.0.98:8300";

/**
 * Sets up admission for a cluster of 10.0.0.1 and 10.0.0.2, with the IDs 1 and 2. Unless `ids` says otherwise, a
 * server's ID is the last number of its address.
 */
function setUp(
	peers: Readonly<Record<string, readonly string[]>>,
	ids: Readonly<Record<string, readonly string[]>> = {},
	appliedIndex = 100,
) {
	const lines: string[] = [];
	const asked: string[] = [];
	const clock = new FakeClock();
	const logger = createLogger({ level: "info", clock, write: (line) => lines.push(line) });

	const parts = {
		clusterServers: () => ["1", "2"].map((id) => ({ id, address: `10.0.0.${id}:8300`, voter: true })),
		fetchPeerIds: async (address: string) =>
			ids[address] ?? (peers[address] ?? []).map((peer) => /(\d+):/.exec(peer)?.[1] ?? ""),
		fetchProgress: async (address: string) => {
			if (address === stoppedAddress) throw new Error("this server's log has stopped");
			return { term: 2, appliedIndex };
		},
		lastIndex: () => 100,
		hasGivenUp: (id: string) => id === givenUpId,
		fetchPeers: async (address: string) => {
			asked.push(address);
			const response = peers[address];
			if (response === undefined) throw new Error("nobody there");
			return response;
		},
		clock,
		logger,
	};

	return { lines, asked, clock, ...createAdmission(parts) };
}

describe("whom a cluster takes in", () => {
	it.each([
		{ log: "its old log", peers: ["10.0.0.1:8300", "10.0.0.99:8300"], isAdmitted: false },
		{ log: "an empty log", peers: [], isAdmitted: true },
	])("a server that a recovery has given up, with $log: $isAdmitted", async ({ peers, isAdmitted }) => {
		const { checkCandidates, mayJoin } = setUp({ "10.0.0.99:8300": peers });
		await checkCandidates([member(givenUpId)]);
		expect(mayJoin(member(givenUpId))).toBe(isAdmitted);
	});

	it("not a server that reports no peers because its log has stopped", async () => {
		const { checkCandidates, mayJoin } = setUp({ [stoppedAddress]: [] });
		await checkCandidates([member("98")]);
		expect(mayJoin(member("98"))).toBe(false);
	});

	it("one without a log, and one that was of this cluster before", async () => {
		const { checkCandidates, mayJoin, lines } = setUp({
			"10.0.0.4:8300": [],
			"10.0.0.5:8300": ["10.0.0.5:8300", "10.0.0.2:8300", "10.0.0.9:8300"],
		});
		expect(mayJoin(member("4"))).toBe(false);
		await checkCandidates([member("4"), member("5")]);
		expect([member("4"), member("5")].map(mayJoin)).toEqual([true, true]);
		expect(mayJoin(member("4", { address: "10.0.0.44:8300" }))).toBe(false);
		expect(lines).toEqual([]);
	});

	it("not one that has begun a cluster itself, or is of another: it is named once", async () => {
		const { checkCandidates, mayJoin, lines, clock } = setUp({
			"10.0.0.4:8300": ["10.0.0.4:8300"],
			"10.0.0.5:8300": ["10.0.0.5:8300", "10.0.0.6:8300"],
		});
		for (let look = 0; look < 5; look++) {
			await checkCandidates([member("4"), member("5")]);
			clock.advance(20_000);
		}
		expect([member("4"), member("5")].map(mayJoin)).toEqual([false, false]);
		expect(lines).toHaveLength(2);
		expect(lines[0]).toMatch(/s4.*another cluster.*Keep both data directories/);
	});

	it("not a new server with a cluster of its own at the address of one of ours", async () => {
		const { checkCandidates, mayJoin } = setUp({ "10.0.0.2:8300": ["10.0.0.2:8300"] }, { "10.0.0.2:8300": ["7"] });
		const setUpAnew = member("7", { address: "10.0.0.2:8300" });
		await checkCandidates([setUpAnew]);
		expect(mayJoin(setUpAnew)).toBe(false);
	});

	it("not the servers of a cluster that had a server at the address of ours", async () => {
		const known = ["10.0.0.1:8300", "10.0.0.4:8300"];
		const { checkCandidates, mayJoin, lines } = setUp({ "10.0.0.4:8300": known }, { "10.0.0.4:8300": ["former", "4"] });
		await checkCandidates([member("4")]);
		expect(mayJoin(member("4"))).toBe(false);
		expect(lines[0]).toMatch(/another cluster/);
	});

	it("one that knows the ID of one of ours, wherever that server is now", async () => {
		const { checkCandidates, mayJoin } = setUp(
			{ "10.0.0.4:8300": ["10.0.0.99:8300"] },
			{ "10.0.0.4:8300": ["2", "4"] },
		);
		await checkCandidates([member("4")]);
		expect(mayJoin(member("4"))).toBe(true);
	});

	it("not the servers of a cluster whose first server has begun again with its ID and an empty log", async () => {
		const { checkCandidates, mayJoin, lines } = setUp(
			{ "10.0.0.4:8300": ["10.0.0.1:8300"] },
			{ "10.0.0.4:8300": ["1", "4"] },
			101,
		);
		await checkCandidates([member("4")]);
		expect(mayJoin(member("4"))).toBe(false);
		expect(lines[0]).toMatch(/another cluster/);
	});

	it("not Consul's servers, which are not even asked", async () => {
		const { checkCandidates, mayJoin, lines, asked } = setUp({ "10.0.0.4:8300": [] });
		await checkCandidates([member("4", { engine: "consul" })]);
		expect(mayJoin(member("4", { engine: "consul" }))).toBe(false);
		expect(asked).toEqual([]);
		expect(lines[0]).toMatch(/it is a Consul server/);
	});

	it("retries servers that did not reply, and rechecks the others after a while", async () => {
		const peers: Record<string, readonly string[]> = {};
		const { checkCandidates, mayJoin, asked, clock } = setUp(peers);
		await checkCandidates([member("4")]);
		peers["10.0.0.4:8300"] = [];
		await checkCandidates([member("4")]);
		expect(mayJoin(member("4"))).toBe(true);
		await checkCandidates([member("4")]);
		expect(asked).toHaveLength(2);
		clock.advance(20_000);
		peers["10.0.0.4:8300"] = ["10.0.0.4:8300"];
		await checkCandidates([member("4")]);
		expect(mayJoin(member("4"))).toBe(false);
	});
});

it.each([
	["a server with its log in etcd", { engine: "etcd" }, false],
	["a removed server", {}, true],
] as const)("%s is refused, and the log says so", async (_, fields, isRemoved) => {
	const logger = { error: vi.fn(), debug() {} };
	const emptyLog = { fetchPeers: async () => [], fetchProgress: async () => ({ term: 0, appliedIndex: 0 }) };
	const admission = createAdmission({
		...emptyLog,
		isRemoved: () => isRemoved,
		clock: new FakeClock(),
		logger,
	} as never);
	await admission.checkCandidates([member("3", fields)]);
	expect(admission.mayJoin(member("3", fields))).toBe(false);
	expect(logger.error).toHaveBeenCalledOnce();
});
