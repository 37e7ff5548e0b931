import { expect, test } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { FakeClock } from "../env/testing/index.ts";
import { HaproxyClient } from "./client.ts";
import { PromptConnection } from "./prompt-connection.ts";

test("a command that HAProxy would cut off is not sent", async () => {
	const connection = new PromptConnection({ path: scratchDir().path("none") }, new FakeClock(), 1_000);
	await expect(connection.ask("x".repeat(2 ** 20))).rejects.toThrow("too long");
});

test("neither is a command for the master process", async () => {
	const client = new HaproxyClient(new FakeClock(), {} as never);
	await expect(client.askMaster(scratchDir().path("none"), "x".repeat(2 ** 20), 1_000)).rejects.toThrow("too long");
});
