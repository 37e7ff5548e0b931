import { expect, test } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { FakeClock } from "../env/testing/index.ts";
import { PromptConnection } from "./prompt-connection.ts";

test("a command that HAProxy would cut off is not sent", async () => {
	const connection = new PromptConnection({ path: scratchDir().path("none") }, new FakeClock(), 1_000);
	await expect(connection.ask("x".repeat(2 ** 20))).rejects.toThrow("too long");
});
