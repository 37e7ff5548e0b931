import { expect, it } from "vitest";
import { createClient } from "../client/index.ts";
import { startEmbeddedAgent } from "../test/support/embedded-agent.ts";
import { syncRegistration } from "./ui.ts";

it("the UI's route follows a narrower allow list, and disappears with its setting", async ({ signal }) => {
	const { address, direct } = await startEmbeddedAgent();

	for (const meta of [{ route_allow: "lan" }, { route_allow: "10.0.0.1" }, undefined]) {
		await syncRegistration(() => createClient({ address }), meta, signal);
		expect((await direct.agent.services())["disco-ui"]?.Meta).toEqual(meta);
	}
});
