import { expect, it } from "vitest";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { openRolloutRecord } from "./rolling.ts";

it("counts simultaneous failures", async () => {
	const { client, before } = await startEmbeddedAgent();
	const record = openRolloutRecord(client, { lock: "lock", abortAfter: 2 });
	before("PUT /v1/kv/lock/.waves", async () => record.recordFailure("bad"));

	expect(await record.recordFailure("bad")).toBe(2);
	expect([await record.judge("bad"), await record.judge("good")]).toEqual(["failed", "untried"]);

	await record.recordSuccess("good");
	expect([await record.judge("bad"), await record.judge("good")]).toEqual(["failed", "open"]);
});
