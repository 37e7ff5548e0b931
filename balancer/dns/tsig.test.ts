import { expect, it } from "vitest";
import { signMessage, verifyReply } from "./tsig.ts";

const key = { name: "disco", algorithm: "hmac-sha256", secret: Buffer.from("hush") };
const unsigned = Buffer.alloc(12);

it("accepts neither an unsigned reply nor one whose signature is for another message", () => {
	const { message, mac } = signMessage(unsigned, key, 0);

	expect(verifyReply(unsigned, key, mac, 0)).toBe(false);
	expect(() => verifyReply(message, key, mac, 0)).toThrow("invalid signature");
});

it.each([
	[16, "BADSIG"],
	[17, "BADKEY"],
])("a reply with the TSIG error %i is a refusal", (error, name) => {
	const { message, mac } = signMessage(unsigned, key, 0);
	message.writeUInt16BE(error, message.length - 4);
	expect(() => verifyReply(message, key, mac, 0)).toThrow(name);
});
