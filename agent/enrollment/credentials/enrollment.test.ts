import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { createCa, createKeyPair, signCa, signCertificate } from "../../../lib/x509/index.ts";
import { StateStore } from "../../state/index.ts";
import { createRevocationCheck } from "./enrollment.ts";

const nowMs = Date.UTC(2026, 0, 1);
const validity = { days: 30, nowMs };

/** Returns a certificate as a TLS connection presents it, with the chain that the agent sent after it. */
function peerCertificate(own: string, ...others: readonly string[]): X509Certificate {
	const [next, ...rest] = others;
	const issuerCertificate = next === undefined ? undefined : peerCertificate(next, ...rest);
	return Object.defineProperty(new X509Certificate(own), "issuerCertificate", { value: issuerCertificate });
}

it("rejects certificates signed by a revoked CA, even through another datacenter's CA", () => {
	const [previous, present] = ["former", "present"].map((commonName) => createCa({ commonName }, validity));
	if (previous === undefined || present === undefined) throw new Error("both exist");
	const leafOf = (ca: typeof previous) =>
		signCertificate(ca, { ...validity, publicKey: createKeyPair().publicKey, subject: { commonName: "agent" } });
	const keys = createKeyPair();
	const request = { publicKey: keys.publicKey, commonName: "disco dc2", permittedDomains: ["dc2.consul"], nowMs };
	const elsewhere = { certificate: signCa(previous, request), privateKey: keys.privateKey };

	const store = new StateStore({ wakeSlices: () => {}, hashSecret: String });
	const refusalOf = createRevocationCheck(store);
	const ofPrevious = peerCertificate(leafOf(previous), previous.certificate);
	const ofElsewhere = peerCertificate(leafOf(elsewhere), elsewhere.certificate, previous.certificate);
	// Agents still send the previous CA, because they trusted both when they connected.
	const ofPresent = peerCertificate(leafOf(present), present.certificate, previous.certificate);
	const all = [ofPrevious, ofElsewhere, ofPresent];
	expect(all.map(refusalOf)).toEqual([undefined, undefined, undefined]);
	const signer = { certificate: present.certificate, chain: [], sealedKey: "", sealKeys: {} };
	const content = { authorities: [present.certificate], signer, domain: "consul", revoked: ["CN=former"] };
	store.enrollmentChange(1, { kind: "create", content });
	const why = "its CA was revoked after being compromised";
	expect(all.map(refusalOf)).toEqual([why, why, undefined]);
});

it.each([
	["spiffe://c.consul/ns/default/dc/dc1/svc/web", "certificate of a service"],
	["urn:uuid:00000000-0000-4000-8000-000000000001", "agent was removed"],
])("rejects a certificate for %s", (uri, reason) => {
	const store = { enrollment: { admission: () => ({ isRemoved: true }), get: () => ({}) } };
	expect(createRevocationCheck(store as never)({ subjectAltName: `URI:${uri}`, issuer: "" } as never)).toContain(
		reason,
	);
});
