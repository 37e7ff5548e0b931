import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { streamLines } from "./lines.ts";

test("a streamed line has a limited length", async () => {
	const body = Readable.from([Buffer.alloc(1024 ** 2 + 1, "x")]);
	const lines = streamLines(async () => ({ body, cancel() {} }) as never);
	await expect(lines.next()).rejects.toMatchObject({ code: "ANSWER_TOO_LARGE" });
});
