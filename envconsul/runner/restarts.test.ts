import { expect, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { RestartCoordinator, type RestartTurn } from "./restarts.ts";

/** Starts an agent, and returns a function that creates processes with the same restart lock. */
async function setUp() {
	const { address, replies, direct } = await startEmbeddedAgent();
	const clock = new FakeClock();
	const createProcess = (ready?: object) => {
		const coordinator = new RestartCoordinator(clock, silentLogger);
		const rolling = { lock: "lock", limit: 1, ready, readyTimeoutMs: ready ? 0 : 60_000, abortAfter: 1 };
		const config = { client: { address }, rolling } as never;

		/** Takes a turn. Returns whether the process has restarted with the version. */
		return async (version: string, restart = (turn: RestartTurn) => turn.awaitReady(version, undefined)) => {
			const turn = await coordinator.waitForTurn(config, new AbortController().signal, "good");
			expect((await direct.kv.get("lock/.lock")).value?.Session).toBeDefined();
			const mustWait = await turn.mustWait(version);
			if (!mustWait) await restart(turn);
			await turn.end();
			return !mustWait;
		};
	};
	return { createProcess, replies, clock };
}

test("variables that have broken one process do not reach the others, until it has recovered", async () => {
	const { createProcess } = await setUp();
	const [first, second] = [createProcess(), createProcess()];
	expect(await first("bad", (turn) => turn.recordFailure("bad"))).toBe(true);

	expect([await second("bad"), await second("fixed"), await first("bad")]).toEqual([false, false, false]);
	expect([await first("fixed"), await second("fixed")]).toEqual([true, true]);
});

test("a process that does not become ready halts the rollout, and another tries new variables only after a wait", async () => {
	const { createProcess, clock } = await setUp();
	const [first, second] = [createProcess({}), createProcess()];
	await first("bad");

	expect([await second("bad"), await second("fixed")]).toEqual([false, false]);
	clock.advance(60_000);
	expect([await second("bad"), await second("fixed")]).toEqual([false, true]);
});

test.each([
	[500, undefined],
	[403, expect.stringContaining("restart-lock")],
])("the status %i for the lock is this problem: %s", async (status, problem) => {
	const { address, replies } = await startEmbeddedAgent();
	replies["PUT /v1/session/create"] = status;
	const warnings: string[] = [];
	const coordinator = new RestartCoordinator(new FakeClock(), {
		...silentLogger,
		warn: (text) => void warnings.push(text),
	});
	const config = { client: { address }, rolling: { lock: "lock", limit: 1 } } as never;

	const waiting = new AbortController();
	const turn = coordinator.waitForTurn(config, new AbortController().signal, "good", waiting.signal);
	await expect.poll(() => warnings.length).toBe(1);
	expect(coordinator.lockProblem).toEqual(problem);
	waiting.abort();
	await (await turn).end();
});

test("a process keeps its variables if it cannot read whether others have failed", async () => {
	const { createProcess, replies } = await setUp();
	replies["GET /v1/kv/lock/.waves"] = 403;
	expect(await createProcess()("new")).toBe(false);
});
