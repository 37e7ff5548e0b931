import fc from "fast-check";
import { expect, it } from "vitest";
import { decodeJoinToken, encodeJoinToken, type JoinToken } from "./join-token.ts";

const token: JoinToken = {
	kind: "client",
	id: "01abcdef",
	secret: Buffer.alloc(16, 7),
	authorityHash: Buffer.alloc(32, 9),
	datacenter: "dc1",
	domain: "consul",
	servers: ["10.0.0.1:8300", "[fd00::1]:8300"],
};

it("contains everything that a new agent needs", () => {
	const text = encodeJoinToken(token);
	expect(text).toMatch(/^disco-join-1-[\w-]+$/);
	expect(decodeJoinToken(` ${text}\n`)).toEqual(token);
	const other: JoinToken = { ...token, kind: "datacenter", newDatacenter: "dc2" };
	expect(decodeJoinToken(encodeJoinToken(other))).toEqual(other);
});

it("is refused after any change of a character", () => {
	const text = encodeJoinToken(token);
	fc.assert(
		fc.property(fc.nat(text.length - 1), fc.constantFrom(..."aZ09_-."), (at, character) => {
			fc.pre(text[at] !== character);
			const changed = text.slice(0, at) + character + text.slice(at + 1);
			// The last character may have unused bits.
			if (Buffer.from(changed.slice(13), "base64url").equals(Buffer.from(text.slice(13), "base64url")) && at > 12)
				return;
			expect(() => decodeJoinToken(changed)).toThrow(/join token/);
		}),
	);
	for (const part of ["", "disco-join-2-abc", text.slice(0, -5)]) {
		expect(() => decodeJoinToken(part)).toThrow(/join token/);
	}
});

it.each([
	["another text", "hello", "does not begin with"],
	["a token with other characters", `${encodeJoinToken(token)}=`, "characters other than"],
])("%s is not a join token", (_, text, reason) => {
	expect(() => decodeJoinToken(text)).toThrow(reason);
});
