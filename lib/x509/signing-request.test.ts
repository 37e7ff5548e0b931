import { execFileSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { expect, it } from "vitest";
import { derElements } from "./der-reader.ts";
import { createSigningRequest, readSigningRequest } from "./index.ts";

const names = {
	dnsNames: ["localhost", "web.example.com"],
	uris: ["spiffe://a.consul/agent/client/dc/dc1/id/n1"],
	ipAddresses: ["127.0.0.1", "2001:db8::1"],
};
const ec = generateKeyPairSync("ec", { namedCurve: "P-256" });

it.each([
	["EC", ec],
	["RSA", generateKeyPairSync("rsa", { modulusLength: 2048 })],
	["Ed25519", generateKeyPairSync("ed25519")],
])("reads its own requests with a key of type %s", (_, { privateKey, publicKey }) => {
	const request = createSigningRequest(names, privateKey);
	const pem = publicKey.export({ type: "spki", format: "pem" });
	expect(readSigningRequest(request)).toEqual({ ...names, publicKey: pem });
});

it("is understood by OpenSSL, and reads OpenSSL's requests", () => {
	const openssl = (args: readonly string[], input = "") =>
		execFileSync("openssl", args, { input, stdio: "pipe" }).toString();
	const shown = openssl(["req", "-noout", "-text", "-verify"], createSigningRequest(names, ec.privateKey));
	expect(shown).toContain("URI:spiffe://a.consul/agent/client/dc/dc1/id/n1, IP Address:127.0.0.1");
	const make = (extension: string) =>
		openssl([
			...["req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "/dev/null"],
			...["-subj", "/CN=x", "-addext", `subjectAltName=${extension}`],
		]);
	const given = `DNS:localhost,DNS:web.example.com,URI:${names.uris[0]},IP:127.0.0.1,IP:2001:db8::1`;
	expect(readSigningRequest(make(given))).toMatchObject(names);
	expect(() => readSigningRequest(make("email:a@example.com"))).toThrow("names that are not DNS names");
});

it("refuses requests that were changed, and other texts", () => {
	const request = createSigningRequest(names, ec.privateKey);
	const bytes = Buffer.from(request.replaceAll(/-----.*-----|\s/g, ""), "base64");
	const attempt = (body: Buffer) =>
		readSigningRequest(
			`-----BEGIN CERTIFICATE REQUEST-----\n${body.toString("base64")}\n-----END CERTIFICATE REQUEST-----\n`,
		);
	const [signed] = derElements(derElements(bytes)[0]?.content ?? bytes);
	const start = bytes.indexOf(signed?.bytes ?? "");

	for (let at = start; at < start + (signed?.bytes.length ?? 0); at++) {
		const changed = Buffer.from(bytes);
		changed[at] = (changed[at] ?? 0) ^ 0x04;
		expect(() => attempt(changed), `byte ${at}`).toThrow("the certificate signing request cannot be used");
	}
	for (let length = 0; length < bytes.length; length++)
		expect(() => attempt(bytes.subarray(0, length))).toThrow("the certificate signing request cannot be used");
	expect(() => readSigningRequest("-----BEGIN PUBLIC KEY-----")).toThrow("BEGIN CERTIFICATE REQUEST");
	expect(() => readSigningRequest("x".repeat(20_000))).toThrow("too long");
});
