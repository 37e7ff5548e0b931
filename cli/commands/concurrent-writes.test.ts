import { expect, it } from "vitest";
import { openTerminal, success } from "../testing/terminal.ts";

it("autopilot set-config keeps a setting that another client changes meanwhile", async () => {
	const { disco, before } = await openTerminal();
	before("PUT /v1/operator/autopilot/configuration", () => disco("operator autopilot set-config -min-quorum=3"));

	expect(await disco("operator autopilot set-config -max-trailing-logs=7")).toEqual(success);
	expect((await disco("operator autopilot get-config")).output).toMatch(/MinQuorum\W+3/);
});

it("routes ban keeps a ban that another client adds meanwhile", async () => {
	const { disco, before, direct, writes } = await openTerminal();
	await disco("routes ban 198.51.100.0/24");
	const write = writes.at(-1) ?? "";
	before(write, () => direct.kv.put(write.replace("PUT /v1/kv/", ""), "203.0.113.0/24\n"));

	await disco("routes ban 198.51.100.0/24");
	expect((await disco("routes bans")).output).toMatch(/198\.51\.100\.0.*\n203\.0\.113\.0/);
});
