import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { tryParseDurationMs } from "../duration.ts";
import { parseJsonConfig } from "../hcl/json.ts";
import { parseFirstJson } from "../json/parse.ts";
import { Reader } from "../msgpack/index.ts";
import { parseServerSentEvents } from "./server-sent-events.ts";
import { decodeTar } from "./tar.ts";

test("a damaged archive is refused", () => {
	expect(() => decodeTar(Buffer.alloc(1024, "x"))).toThrow("a number in a header is damaged");
});

test("an archive without its end is refused", () => {
	expect(() => decodeTar(new Uint8Array())).toThrow("truncated");
});

test.each([
	["nested more than", () => parseJsonConfig(`{"a": ${"[".repeat(200)}${"]".repeat(200)}}`, "a.json")],
	["more than 1 members", () => parseFirstJson('{"a": 1, "b": 2}', { valuesMax: 9, membersMax: 1 })],
	["nested deeper", () => new Reader(new Uint8Array(10_000).fill(0x91)).skip()],
	["outside the range", () => new Reader(Uint8Array.of(2)).integer(0, 1)],
])("data is limited: %s", (reason, read) => {
	expect(read).toThrow(reason);
});

test("a duration and a streamed event have a limited size", async () => {
	expect(tryParseDurationMs("1s".repeat(1_000_000))).toBeUndefined();
	const events = parseServerSentEvents(Readable.from([{ length: 2 ** 30 }]));
	await expect(events.next()).rejects.toMatchObject({ code: "ANSWER_TOO_LARGE" });
});
