import { expect, it } from "vitest";
import { type Client, HttpStatusError } from "../../../client/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { RaftServer } from "../../../protocol/api/index.ts";
import { withFromToken } from "../migrate.ts";
import { planStopOrder } from "./freeze.ts";
import { parseHost, type Side } from "./side.ts";
import { runMigration } from "./steps.ts";

const server = (Node: string, Address: string, Leader = false): RaftServer => {
	return { ID: Node, Node, Address, Leader, ProtocolVersion: "3", Voter: true };
};
const servers = [server("old-1", "[fd00::1]:8300", true), server("old-2", "[fd00::2]:8300")];
/** The old leader's response while it is still the leader. */
const led = "[fd00::1]:8300";
const member = (Name: string, Addr: string, Port: number) => ({ Name, Addr, Port, Status: 1, Tags: {} });
const side = {
	node: "old-1",
	isConsul: true,
	version: "1.14.4",
	leaderAddress: "[fd00::1]:8300",
	servers,
	members: ["old-1", "old-2", "app"],
	clients: [member("app", "fd00::4", 8301)],
	remoteServers: [member("far.dc2", "10.0.0.1", 8302)],
	joinAddresses: ["[fd00::8]:8301"],
} as unknown as Side;

/** Runs a migration between fake servers that only record the calls they receive. */
async function tryMigration({
	leaders,
	stopCommand,
	strangers = [],
	isStopping = false,
	terms = [],
	savedIndexes = [],
}: {
	readonly leaders: readonly string[];
	readonly stopCommand: string;
	/** Members of the new servers' pool before the migration. */
	readonly strangers?: readonly object[];
	/** Whether the first server keeps running for a while after its stop command. */
	readonly isStopping?: boolean;
	/** Successive terms of the newest entry in the old leader's log, until the term settles. */
	readonly terms?: string[];
	/** Indexes of the first snapshots. Later snapshots are up to date. */
	readonly savedIndexes?: string[];
}) {
	const done: string[] = [];
	const responses = [...leaders];
	const fromClient = {
		status: { leader: async () => responses.shift() ?? "" },
		snapshot: {
			save: async () => ({ headers: { "x-consul-index": savedIndexes.shift() ?? "9" }, body: [Buffer.from("state")] }),
		},
		agent: {
			forceLeave: async (name: string) => done.push(`forget ${name}`),
			self: async () => ({ Stats: { raft: { last_log_term: terms.shift() ?? "7", applied_index: "9" } } }),
		},
	};
	let hasFailed = false;

	const restore = async (state: Buffer) => {
		if (hasFailed) {
			isPrepared = true;
			return void done.push(`restore ${state}`);
		}
		hasFailed = true;
		throw new HttpStatusError(500, "this server lost the leadership", "restore");
	};

	/** Whether the new servers have the tokens of the old ones. */
	let isPrepared = false;
	let isMoved = false;

	const requireToken = () => {
		if (!isPrepared) throw new HttpStatusError(403, "ACL not found", "members");
	};

	const toClient = { snapshot: { restore }, agent: { members: async () => strangers } };
	const movedClient = {
		snapshot: {
			restore: async (state: Buffer) => {
				done.push(`restore the final ${state}`);
			},
		},
		agent: {
			join: async (address: string, { wan }: { readonly wan: boolean }) => {
				isMoved = true;
				done.push(`join ${address} ${wan}`);
			},
			members: async () => {
				requireToken();
				return isMoved ? [...side.clients, member("old-1", "fd00::1", 8301)] : strangers;
			},
			forceLeave: async (name: string) => done.push(`forget the leader ${name}`),
		},
	};

	const clients = { fromClient, toClient, movedClient } as unknown as Record<"fromClient" | "toClient", Client> & {
		readonly movedClient: Client;
	};
	let printed = "";
	let probes = 0;

	const error = await runMigration({
		...clients,
		from: side,
		to: side,
		stopCommand,
		clock: nodeClock,
		environment: process.env as never,
		portState: async (host) => {
			if (host !== "fd00::2" || probes >= (isStopping ? 3 : 1)) return "closed";
			if (probes++ > 0) done.push("old-2 still runs");
			return "open";
		},
		keep: async (state) => void done.push(`keep ${Buffer.from(state)}`),
		print: (text) => {
			printed += text;
		},
	}).then(
		() => undefined,
		(thrown: unknown) => thrown,
	);

	return { done, printed, error };
}

it("keeps the state, restores it although the leader changes, and connects the new servers with agents and other datacenters", async () => {
	const { done, error } = await tryMigration({ leaders: [led, led], stopCommand: "true" });
	expect(error).toBeUndefined();
	const joined = ["join [fd00::4]:8301 false", "join [fd00::8]:8301 false", "join 10.0.0.1:8302 true"];
	const copied = ["restore state", "restore the final state", "keep state"];
	expect(done).toEqual([...copied, ...joined, "forget old-2", "forget the leader old-1"]);
});

it("restores nothing if an agent has found the new servers meanwhile, because they may have its writes", async () => {
	const strangers = [member("new-1", "fd00::9", 8301), member("app", "fd00::4", 8301)];
	const { done, printed, error } = await tryMigration({ leaders: [led, led], stopCommand: "true", strangers });
	expect(error).toMatchObject({ code: "AGENTS_USE_BOTH", message: expect.stringContaining(": app") });
	expect(done).toEqual([]);
	expect(printed).toContain("nothing is lost. Empty the data directories");
});

it("copies nothing while a server is still stopping, because the old leader can be elected again until then", async () => {
	const { done, error } = await tryMigration({ leaders: [led, led], stopCommand: "true", isStopping: true });
	expect(error).toBeUndefined();
	const stillRuns = "old-2 still runs";
	expect(done.slice(0, 4)).toEqual(["restore state", stillRuns, stillRuns, "restore the final state"]);
});

it("keeps no state if another server has led while the others were stopped, because its last writes may not be applied", async () => {
	const { done, error } = await tryMigration({ leaders: [led, led], stopCommand: "true", terms: ["6"] });
	expect(error).toMatchObject({ code: "LEADER_CHANGED" });
	expect(done).toEqual(["restore state", "restore the final state"]);
});

it("copies the state again if a write was applied after the copy", async () => {
	const { done, error } = await tryMigration({ leaders: [led, led], stopCommand: "true", savedIndexes: ["7", "8"] });
	expect(error).toBeUndefined();
	expect(done.slice(0, 4)).toEqual([
		"restore state",
		"restore the final state",
		"restore the final state",
		"keep state",
	]);
});

it("stops as many servers as possible before writes wait", () => {
	const order = (count: number) => {
		const { first, last } = planStopOrder(
			Array.from({ length: count }, (_, at) => server(`s${at}`, "")),
			"s1",
		);
		return [first, last].map((group) => group.map(({ Node }) => Node).join());
	};
	expect([2, 3, 5].map(order)).toEqual([
		["", "s0"],
		["s0", "s2"],
		["s0,s2", "s3,s4"],
	]);
});

it("keeps no state if another server has become the leader, which may have newer writes", async () => {
	const leaders = [led, "[fd00::2]:8300"];
	const { done, printed, error } = await tryMigration({ leaders, stopCommand: "true" });
	expect(error).toMatchObject({ code: "LEADER_CHANGED" });
	expect(done).toEqual(["restore state"]);
	expect(printed).toContain("nothing is lost. Now start Consul 1.14.4 on old-2 (fd00::2) again");
});

it("says how to go back if the first server cannot be stopped, and how to continue if the last one cannot", async () => {
	const first = await tryMigration({ leaders: [led, led], stopCommand: "test $NODE = old-1" });
	expect(first.error).toMatchObject({ code: "COMMAND_FAILED" });
	expect(first.printed).toContain("nothing is lost. Now start Consul 1.14.4 on old-2");
	const last = await tryMigration({ leaders: [led, led], stopCommand: "test $ADDRESS = fd00::2" });
	expect(last.error).toMatchObject({ code: "COMMAND_FAILED" });
	expect(last.printed).toContain("The new servers are in use. Stop Consul 1.14.4 on old-1 (fd00::1)");
});

it("uses the token for the old servers instead of any other one", () => {
	expect(withFromToken({ "token-file": "new", "from-token": "old" })).toEqual({ token: "old" });
	expect(withFromToken({ token: "new", "from-token-file": "old" })).toEqual({ "token-file": "old" });
	expect(withFromToken({ token: "both" })).toEqual({ token: "both" });
	expect(parseHost("10.0.0.1:8300")).toBe("10.0.0.1");
});
