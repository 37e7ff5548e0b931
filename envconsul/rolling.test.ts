import { expect, it } from "vitest";
import { silentLogger as logger } from "../lib/log/index.ts";
import { nodeClock as clock } from "../lib/node/index.ts";
import { startEmbeddedAgent } from "../test/support/embedded-agent.ts";
import { acquireRestartLock } from "./rolling.ts";

it("counts simultaneous failures, and aborts only their rollout", async ({ signal, onTestFinished }) => {
	const { client, before } = await startEmbeddedAgent();
	const config = { lock: "lock", limit: 2, ready: undefined, readyTimeoutMs: 0, abortAfter: 2 };
	const turn = await acquireRestartLock({ client, config, clock, logger, signal });
	onTestFinished(() => turn?.end());
	before("PUT /v1/kv/lock/.waves", async () => turn?.recordFailure("bad"));

	await turn?.recordFailure("bad");
	expect([await turn?.isAborted("bad"), await turn?.isAborted("good")]).toEqual([true, false]);
});
