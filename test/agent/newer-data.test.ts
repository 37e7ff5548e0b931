import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { RaftLog, type StateMachine } from "../../agent/raft/index.ts";
import { nodeClock, nodeDisk, nodeRandom } from "../../lib/node/index.ts";
import { newHost } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { eventually } from "../support/programs.ts";
import { temporaryDir } from "./support.ts";

const host = newHost();
const id = "b1a5c3d2-0000-4000-8000-000000000001";
const dir = temporaryDir();
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** The state machine of a future version, whose snapshots contain records of type 99. */
const machine: StateMachine<undefined> = {
	apply: () => undefined,
	snapshot: () => [Uint8Array.of(2, 99, 0)],
	restore: async () => {},
};

/** Writes the data directory of a single server, as a newer version would leave it. */
async function writeData(dataDir: string, snapshotAfterEntries: number): Promise<void> {
	mkdirSync(dataDir, { recursive: true });
	writeFileSync(join(dataDir, "node-id"), id);
	const self = { id, address: `${host}:8300` };
	const log = new RaftLog<undefined>({
		...{ self, machine, snapshotAfterEntries, clock: nodeClock, disk: nodeDisk, random: nodeRandom },
		dir: join(dataDir, "raft"),
		transport: { call: () => Promise.reject(new Error("there is no other server")) },
		timings: {
			heartbeatTimeoutMs: 50,
			electionTimeoutMs: 50,
			leaderLeaseTimeoutMs: 25,
			commitTimeoutMs: 5,
			callTimeoutMs: 100,
		},
	});

	await log.start();
	log.bootstrap({ servers: [{ ...self, voter: true }] });
	await eventually("it leads", () => log.state().role === "leader");
	await log.propose(Uint8Array.of(99));

	if (snapshotAfterEntries === 1)
		await eventually("a snapshot", () =>
			readdirSync(join(dataDir, "raft")).some((name) => /^snapshot-\d+$/.test(name)),
		);

	await log.close();
}

it.each([
	["command", 1_000, "a command of type 99"],
	["snapshot", 1, "a snapshot with records of type 99"],
])(
	"a server stops if a newer version wrote a %s that it does not know, and says what to do",
	async (kind, after, what) => {
		const dataDir = join(dir, kind);
		await writeData(dataDir, after);
		const agent = launchAgent(["-server", "-bootstrap", `-data-dir=${dataDir}`], { host, until: "test" });
		expect(await agent.ended).toBe(1);
		expect(agent.output()).toContain(`a newer version of disco wrote ${what}`);
		expect(agent.output()).toContain("Install the newer version again, and start it with the same data directory");
	},
);
