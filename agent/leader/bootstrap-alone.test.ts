import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/server-member.ts";
import { bootstrapUnlessClusterExists } from "./bootstrap-alone.ts";

function member(id: string, change: Partial<ServerMember> = {}): ServerMember {
	const common = { version: "1.14.4", engine: "raft", dataFormat: 4, status: "alive" } as const;
	return { ...common, id, name: `s${id}`, address: `s${id}:8300`, expect: 0, bootstrap: false, voter: true, ...change };
}

/** Returns the server with the ID 2, which was started with `bootstrap` and an empty log. */
function setUp(others: readonly ServerMember[], peers: Record<string, readonly string[]>) {
	const clock = new FakeClock();
	const lines: string[] = [];
	const seen = { begun: 0 };

	const first = bootstrapUnlessClusterExists({
		servers: () => [member("2", { bootstrap: true }), ...others],
		selfId: "2",
		hasLog: () => seen.begun > 0,
		fetchPeers: async (address) => {
			const found = peers[address];
			if (found === undefined) throw new Error("no answer");
			return found;
		},
		begin: () => {
			seen.begun++;
		},
		clock,
		logger: createLogger({ level: "info", clock, write: (line) => lines.push(line) }),
	});

	return { ...first, clock, seen, lines };
}

it("begins a cluster after the attempt to join others, once", async () => {
	const { joinTried, clock, seen } = setUp([], {});
	await clock.advanceAsync(1_000);
	expect(seen.begun).toBe(0);
	joinTried();
	await clock.advanceAsync(60_000);
	expect(seen.begun).toBe(1);
});

it("bootstraps a cluster if the others never reply", async () => {
	const { clock, seen } = setUp([], {});
	await clock.advanceAsync(60_000);
	expect(seen.begun).toBe(1);
});

it("begins a cluster if the others have no log", async () => {
	const { joinTried, clock, seen } = setUp([member("3"), member("4", { status: "failed" })], { "s3:8300": [] });
	joinTried();
	await clock.advanceAsync(5_000);
	expect(seen.begun).toBe(1);
});

it("does not begin a second cluster next to one that has lost its leader", async () => {
	const { joinTried, clock, seen, lines } = setUp([member("3")], { "s3:8300": ["s2:8300", "s3:8300"] });
	joinTried();
	await clock.advanceAsync(60_000);
	expect(seen.begun).toBe(0);
	expect(lines).toHaveLength(1);
	expect(lines[0]).toMatch(/already has a cluster.*s3/);
});

it("waits while another server does not say whether it has a log", async () => {
	const peers: Record<string, readonly string[]> = {};
	const { joinTried, clock, seen, lines } = setUp([member("3")], peers);
	joinTried();
	await clock.advanceAsync(60_000);
	expect(seen.begun).toBe(0);
	expect(lines).toHaveLength(1);
	expect(lines[0]).toMatch(/not bootstrapping a cluster yet.*no answer/);
	peers["s3:8300"] = [];
	await clock.advanceAsync(5_000);
	expect(seen.begun).toBe(1);
});

it("leaves the beginning to one of several servers with the option", async () => {
	const peers: Record<string, readonly string[]> = { "s1:8300": [] };
	const { joinTried, clock, seen, lines } = setUp([member("1", { bootstrap: true })], peers);
	joinTried();
	await clock.advanceAsync(5_000);
	expect(seen.begun).toBe(0);
	peers["s1:8300"] = ["s1:8300"];
	await clock.advanceAsync(5_000);
	expect([seen.begun, lines.length]).toEqual([0, 1]);
});

it("a server that already has a log begins no other", async () => {
	const { joinTried, clock, seen } = setUp([], {});
	seen.begun = 1;
	joinTried();
	await clock.advanceAsync(5_000);
	expect(seen.begun).toBe(1);
});
