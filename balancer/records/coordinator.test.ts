import { expect, it } from "vitest";
import { nodeClock } from "../../lib/node/index.ts";
import { recordKeys } from "../../protocol/routes/dns-records.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { RecordCoordinator } from "./coordinator.ts";

it("writes the ledger only with the lock, and only if it is unchanged", async ({ signal }) => {
	const { client, direct, before } = await startEmbeddedAgent();
	const coordinator = new RecordCoordinator(client, nodeClock, signal);
	const update = () => coordinator.updateLedger(() => ({}));
	await coordinator.offer({ serving: [], leaving: [] });
	await expect(update()).rejects.toMatchObject({ code: "LOCK_CONFLICT" });

	await coordinator.lock();
	before(`PUT /v1/kv/${recordKeys.ledger}`, () => direct.kv.put(recordKeys.ledger, ""));
	await expect(update()).rejects.toMatchObject({ code: "LOCK_CONFLICT" });
	await expect(update()).resolves.toBeDefined();
});
