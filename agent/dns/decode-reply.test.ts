import { type Answer, encode } from "dns-packet";
import { expect, it } from "vitest";
import { decodeAddresses } from "./decode-reply.ts";

const alias = { type: "CNAME", name: "a.example", data: "b.example" } as const;
const address = { type: "A", name: "b.example", data: "10.0.0.1" } as const;
const replyWith = (answers: Answer[], additionals: Answer[] = []) =>
	encode({ type: "response", questions: [{ type: "A", name: alias.name }], answers, additionals });

it("returns the addresses and aliases of the answer section, and leaves the reply unchanged", () => {
	const other: Answer = { type: "NSEC", name: "a.example", data: { nextDomain: "c.example", rrtypes: ["A"] } };
	const reply = replyWith([alias, other, address], [address]);
	const before = Buffer.from(reply);
	expect(decodeAddresses(reply)).toMatchObject([alias, address]);
	expect(reply).toEqual(before);
});

it("reads the first 256 records", () => {
	expect(decodeAddresses(replyWith(Array(300).fill(address)))).toHaveLength(256);
});

it("refuses a reply that announces more records than it contains, or has an address of the wrong size", () => {
	const short = replyWith([address]);
	short.writeUInt16BE(0x8001, 6);
	const wrong = replyWith([address, address]);
	wrong.writeUInt16BE(3, wrong.length - 6);
	expect([short, wrong].map(decodeAddresses)).toEqual([undefined, undefined]);
});
