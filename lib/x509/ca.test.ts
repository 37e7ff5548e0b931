import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { createCa, createKeyPair, signCertificate } from "./index.ts";

test("a CA signs certificates that verify against its own certificate", () => {
	const nowMs = Date.now();
	const ca = createCa({ commonName: "CA", uris: ["spiffe://x"] }, { days: 10, nowMs });
	const root = new X509Certificate(ca.certificate);
	expect(root.ca).toBe(true);
	expect(root.verify(root.publicKey)).toBe(true);

	const { publicKey, privateKey } = createKeyPair();
	const subject = { commonName: "web", uris: ["spiffe://x/svc/web"], dnsNames: ["web.example"] };
	const signed = new X509Certificate(signCertificate(ca, { publicKey, subject, days: 1, nowMs }));
	expect(signed.checkIssued(root)).toBe(true);
	expect(signed.verify(root.publicKey)).toBe(true);
	expect(signed.ca).toBe(false);
	expect(signed.subjectAltName).toBe("DNS:web.example, URI:spiffe://x/svc/web");
	expect(privateKey).toContain("BEGIN EC PRIVATE KEY");
	expect(() => signCertificate(ca, { publicKey: "x", subject, days: 1, nowMs })).toThrow();
});
