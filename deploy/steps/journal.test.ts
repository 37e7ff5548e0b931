import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import type { Context } from "../context.ts";
import type { Container } from "../plan/container.ts";
import { Journal } from "./journal.ts";

const now = "2026-01-01T00:00:00Z";
const empty = { Author: "ann", Since: now, Pending: {} };
const noGates = { Switches: {}, Held: [], Routes: [], Healthy: [] };
const serving = { Names: ["db-1", "db-2"], Serving: ["db-1"] };
const unfinished = { Author: "bob", Since: "noon", Pending: { "db@m1": ["abc"] } };

/** Returns a journal, the cluster that it uses, and what it has stored and printed. */
function open(lock: object = {}) {
	const cluster = { lock: { holder: "none", ...lock } as object, grantsLock: async () => true };
	const stored: unknown[] = [];
	const lines: string[] = [];
	const agent: unknown = {
		readLock: async (project: string) => (project === "shop" ? cluster.lock : undefined),
		writeLock: async (project: string, record: object) =>
			project === "shop" && (await cluster.grantsLock()) && stored.push(record) > 0,
		writeResult: async (...words: unknown[]) => stored.push(words),
	};

	const clock = new FakeClock();
	const interruption = new AbortController();
	const context: unknown = { clock, signal: interruption.signal, output: { line: (text: string) => lines.push(text) } };
	const journal = new Journal(agent as DeployAgent, "shop", "ann", context as Context);

	/** Tries to get the lock for a simulated second. The result stays empty while the journal waits. */
	async function tryLock() {
		const result: unknown[] = [];
		const note = (value: unknown) => result.push(value);
		journal.lock().then(note, note);
		await clock.advanceAsync(1_000);
		return result;
	}
	return { journal, cluster, stored, lines, clock, interruption, tryLock };
}

async function openLocked(lock: object = {}) {
	const opened = open(lock);
	await opened.tryLock();
	opened.stored.length = 0;
	return opened;
}

it("takes a free lock at once", async () => {
	const { tryLock, stored, lines } = open();
	expect(await tryLock()).toEqual([false]);
	expect([stored, lines]).toStrictEqual([[empty], []]);
});

it("waits for another deployment, and then continues what that one has left", async () => {
	const { tryLock, cluster, stored, lines, clock } = open({
		holder: "other",
		progress: { ...unfinished, Pending: {} },
	});
	const result = await tryLock();
	expect([result, stored, lines]).toEqual([[], [], [expect.stringMatching(/^Waiting.*shop.*bob.*noon/)]]);

	cluster.lock = { holder: "none", progress: unfinished };
	await clock.advanceAsync(1_000);
	expect(result).toEqual([true]);
	expect(stored).toMatchObject([{ Author: "ann", Pending: unfinished.Pending }]);
	expect(lines.slice(1)).toEqual([expect.stringMatching(/^Continuing.*bob/)]);
});

it("keeps waiting if another command was faster, until Ctrl-C", async () => {
	const { tryLock, cluster, lines, interruption, clock } = open();
	cluster.grantsLock = async () => false;
	const result = await tryLock();
	expect([result, lines]).toEqual([[], []]);

	interruption.abort("Ctrl-C");
	await clock.advanceAsync(0);
	expect(result).toEqual(["Ctrl-C"]);
});

it.each([
	["another deployment has the lock", async () => false, "another deployment"],
	["the cluster does not respond", () => Promise.reject(new Error("no leader")), "no leader"],
])("halts without a result if %s", async (_, grantsLock, reason) => {
	const { journal, cluster, stored } = await openLocked();
	cluster.grantsLock = grantsLock;
	journal.routes.add("a.com");

	const halt = { code: "DEPLOY_HALTED", message: expect.stringContaining(reason) };
	await expect(journal.save()).rejects.toMatchObject(halt);
	await expect(journal.releaseRoutes()).rejects.toMatchObject(halt);
	await expect(journal.finish("failed", "")).rejects.toMatchObject(halt);
	expect(stored).toEqual([]);
});

it("a slow write does not overwrite a later one", async () => {
	const { journal, cluster, stored, clock } = await openLocked();
	const delaysMs = [100, 0];
	cluster.grantsLock = () => new Promise((resolve) => clock.after(delaysMs.shift() ?? 0, () => resolve(true)));

	const saved = [journal.save({ first: [] }), journal.save({ second: [] })];
	await clock.advanceAsync(200);
	await Promise.all(saved);
	expect(stored).toMatchObject([{ Pending: { first: [] } }, { Pending: { second: [] } }]);
});

const longId = { Id: "0123456789abcdef" } as Container;

it.each<[(journal: Journal) => unknown, object]>([
	[(journal) => journal.markPending("db@m1", [longId]), { Pending: { "db@m1": ["0123456789ab"] } }],
	[({ switches }) => switches.set("db@m1", serving), { Gates: { ...noGates, Switches: { "db@m1": serving } } }],
	[({ held }) => held.set({}, ["a", "b"]).set({}, ["a"]), { Gates: { ...noGates, Held: ["a", "b"] } }],
	[({ routes }) => routes.add("a.com"), { Gates: { ...noGates, Routes: ["a.com"] } }],
	[({ healthy }) => healthy.add("a"), { Gates: { ...noGates, Healthy: ["a"] } }],
	[({ converting }) => converting.add("db@m1"), { Converting: ["db@m1"] }],
	[({ starting }) => starting.add("web"), { Starting: ["web"] }],
	[(journal) => Object.assign(journal, { removing: ["a.com"] }), { Removing: ["a.com"] }],
	[(journal) => Object.assign(journal, { rollbackIndex: 0 }), { RollbackIndex: 0 }],
])("stores change %# for the balancers and the next run", async (change, fields) => {
	const { journal, stored } = await openLocked();
	change(journal);
	await journal.save();
	expect(stored).toStrictEqual([{ ...empty, ...fields }]);
});

const resumed = { Pending: unfinished.Pending, RollbackIndex: 1, Converting: ["db@m1"], Coverage: { db: {} } };
const Gates = { Switches: { "db@m1": serving, "web@m1": serving }, Held: ["a"], Routes: ["b"], Healthy: ["db-2@m1"] };
const keptGates = { ...noGates, Switches: { "db@m1": serving }, Healthy: Gates.Healthy };
const interrupted = { progress: { ...unfinished, ...resumed, Gates } };

it("resumes an interrupted run, without its holds and the gates of finished services", async () => {
	const { tryLock, stored } = open(interrupted);
	await tryLock();
	expect(stored).toEqual([{ ...empty, ...resumed, Gates: keptGates }]);
});

it.each([
	[{}, {}],
	[{ progress: { Gates } }, {}],
	[{ progress: unfinished }, { Pending: unfinished.Pending }],
])("forgets an earlier reading when the record becomes %j", async (lock, fields) => {
	const { journal, cluster, stored } = await openLocked(interrupted);
	cluster.lock = lock;
	await journal.read();
	await journal.save();
	expect(stored).toEqual([{ ...empty, ...fields }]);
});

it.each([
	[undefined, 0, false],
	["rolled-back", Date.parse(now), false],
	["failed", 0, true],
])("reads the last outcome %s", async (Outcome, rolledBackMs, hasFailed) => {
	const { journal, stored } = open({ result: Outcome && { Outcome, Time: now } });
	expect(journal.hasFailed).toBe(false);
	await journal.read();
	expect([journal.rolledBackMs, journal.hasFailed, stored]).toEqual([rolledBackMs, hasFailed, []]);
});

it("a service that is done is no longer pending, converting or switching", async () => {
	const { journal, stored } = await openLocked({ progress: { ...interrupted.progress, Coverage: {} } });
	journal.markDone("db@m1");
	await journal.save();
	expect(stored).toEqual([{ ...empty, RollbackIndex: 1, Gates: { ...noGates, Healthy: Gates.Healthy } }]);
});

const excuses: Record<string, (journal: Journal) => unknown> = {
	held: ({ routes }) => routes.add("a.com"),
	starting: ({ starting }) => starting.add("web"),
	removed: (journal) => Object.assign(journal, { removing: ["a.com"] }),
};

it.each(["held", "starting", "removed", "held starting", "held removed"])(
	"releases %s routes once, but still counts as unfinished",
	async (kinds) => {
		const { journal, stored } = await openLocked({ progress: unfinished });
		for (const kind of kinds.split(" ")) excuses[kind]?.(journal);
		journal.markDone("db@m1");

		await journal.releaseRoutes();
		await journal.releaseRoutes();
		expect(stored).toEqual([{ ...empty, Pending: unfinished.Pending }]);
	},
);

it.each([
	["failed", { RollbackIndex: 1 }],
	["rolled-back", {}],
] as const)("the outcome %s opens all gates before it is stored", async (Outcome, fields) => {
	const { journal, stored } = await openLocked({ progress: { RollbackIndex: 1 } });
	for (const excuse of Object.values(excuses)) excuse(journal);
	journal.held.set({}, ["a"]);
	journal.switches.set("db@m1", serving);
	journal.healthy.add("a");

	await journal.finish(Outcome, "x".repeat(600));
	const result = { Outcome, Time: "2026-01-01T00:00:01Z", Text: "x".repeat(500) };
	expect(stored).toEqual([{ ...empty, ...fields }, ["shop", result, "ann"]]);
});
