import { encode } from "dns-packet";
import { expect, it } from "vitest";
import { decodeReply } from "./decode-reply.ts";

it("decodes a reply with the smallest question and record", () => {
	const answers = [{ type: "NULL", name: ".", data: Buffer.alloc(0) } as const];
	const reply = encode({ type: "response", questions: [{ type: "A", name: "." }], answers });
	expect(decodeReply(reply)?.answers).toMatchObject(answers);
});

it("refuses a reply that announces more records than it can contain", () => {
	const reply = Buffer.from("\0\x01\x80\0\0\0\x80\x01\0\0\0\0\0\0\x10duplicates\0\0!\0\x01", "latin1");
	expect(decodeReply(reply)).toBeUndefined();
});
