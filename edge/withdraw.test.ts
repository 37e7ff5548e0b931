import { expect, it } from "vitest";
import { startEmbeddedAgent } from "../test/support/embedded-agent.ts";
import { handoverReason } from "./supervisor.ts";
import { mustWithdraw, withdrawContainers } from "./withdraw.ts";

const withDocker = { stop: AbortSignal.abort(), isSingle: false, isAccepting: false };

it.each([
	["disco-edge stops together with Docker", {}, true],
	["Docker keeps running", { isAccepting: true }, false],
	["a successor takes over", { stop: AbortSignal.abort(handoverReason) }, false],
	["only the registrator restarts", { stop: new AbortController().signal }, false],
	["no other machine exists", { isSingle: true }, false],
])("decides on the withdrawal if %s", async (_, changes, expected) => {
	const { stop, isSingle, isAccepting } = { ...withDocker, ...changes };
	expect(await mustWithdraw(stop, isSingle, async () => isAccepting)).toBe(expected);
});

it("makes this machine's containers critical, and no other service", async () => {
	const { client } = await startEmbeddedAgent();
	for (const ID of ["n1:web:80", "n10:web:80", "by-hand"]) await client.agent.registerService({ ID, Name: "web" });

	await withdrawContainers(client, "n1");
	expect(Object.values(await client.agent.checks())).toMatchObject([{ ServiceID: "n1:web:80", Status: "critical" }]);
});
