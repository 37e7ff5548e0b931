import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { createCertificate } from "../../lib/x509/index.ts";
import {
	certificateNames,
	checkedPem,
	formatPemPair,
	formatUtcTime,
	opensslRejection,
	privateKeyText,
} from "./pair.ts";

function createPair(name: string, { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" })) {
	const text = createCertificate({ subject: [["CN", name]], publicKey, nowMs: Date.UTC(2030, 0), days: 1 }, privateKey);
	return { certificate: new X509Certificate(text), key: privateKey };
}

const [leaf, issuer] = [createPair("a.org"), createPair("issuer")];
const weak = createPair("weak.org", generateKeyPairSync("rsa", { modulusLength: 1_024 }));
const unusable = (reason: RegExp) =>
	expect.objectContaining({ code: "CERTIFICATE_UNUSABLE", message: expect.stringMatching(reason) });

test("a usable pair is its chain, followed by its key", () => {
	const keyText = privateKeyText(leaf.key);

	expect(checkedPem([leaf.certificate, issuer.certificate], leaf.key)).toBe(
		leaf.certificate.toString() + issuer.certificate.toString() + keyText,
	);
	expect([keyText.split("\n")[0], createPrivateKey(keyText).equals(leaf.key)]).toEqual([
		"-----BEGIN PRIVATE KEY-----",
		true,
	]);
});

test.each([
	["no certificate", []],
	["another certificate", [issuer.certificate]],
	["a chain in the wrong order", [issuer.certificate, leaf.certificate]],
])("a key with %s is refused", (_, chain) => {
	for (const join of [checkedPem, formatPemPair]) expect(() => join(chain, leaf.key)).toThrow(unusable(/not match/));
});

test("a pair may take up 14,000 bytes, so that it fits into a command of HAProxy", () => {
	const spareBytes = 14_000 - formatPemPair([leaf.certificate], leaf.key).length;
	const padded = (bytes: number) => [leaf.certificate, { toString: () => "\n".repeat(bytes) } as X509Certificate];

	expect(formatPemPair(padded(spareBytes), leaf.key)).toHaveLength(14_000);
	for (const join of [checkedPem, formatPemPair])
		expect(() => join(padded(spareBytes + 1), leaf.key)).toThrow(unusable(/14000 bytes/));
});

test("a key that is too weak for the system's OpenSSL is refused, also among good ones", () => {
	const [good = "", bad = ""] = [leaf, weak].map(({ certificate, key }) => formatPemPair([certificate], key));

	expect(() => checkedPem([weak.certificate], weak.key)).toThrow(unusable(/\(ee key too small\)/));
	expect(opensslRejection([good, good])).toBeUndefined();
	expect(opensslRejection([good, bad, good])).toContain("key too small");
});

test.each<[string | undefined, string | undefined, string[]]>([
	["DNS:A.org, DNS:*.a.org, IP Address:203.0.113.1", "CN=b.org", ["a.org", "*.a.org", "203.0.113.1"]],
	["URI:https://DNS:b.org, DNS:b.org/x, DNS:a.org", undefined, ["a.org"]],
	["IP Address:2001:DB8:0:0:0:0:0:1", undefined, []],
	[undefined, "O=Shop\nCN=A.org\nC=DE", ["a.org"]],
	["email:ada@b.org", "CN=a.org", ["a.org"]],
	[undefined, "O=CN=b.org\nCN=Shop CA", []],
])("the alternative names %j and the subject %j cover %j", (subjectAltName, subject, expected) => {
	expect(certificateNames({ subjectAltName, subject } as X509Certificate)).toEqual(expected);
});

test("times in messages have minutes, in UTC", () => {
	expect(formatUtcTime(Date.UTC(2030, 0, 31, 12, 0, 59))).toBe("2030-01-31 12:00 UTC");
});
