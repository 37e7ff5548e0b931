import { generateKeyPairSync } from "node:crypto";
import { expect, test } from "vitest";
import { createSigningRequest, readSigningRequest } from "./signing-request.ts";

const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const request = createSigningRequest({ dnsNames: ["client.consul"] }, privateKey);

/** Replaces bytes inside the request, without signing it again. */
function changed(from: string, to: string): string {
	const der = atob(request.replaceAll(/-----.*|\n/g, "")).replace(from, to);
	return `-----BEGIN CERTIFICATE REQUEST-----\n${btoa(der)}\n-----END CERTIFICATE REQUEST-----\n`;
}

test.each([
	["not made with the key", changed("client", "server")],
	["is not supported", changed("\x3d\x04\x03\x02", "\x3d\x04\x03\x01")],
	["too long", request.padEnd(16_385)],
	["expected PEM", "text"],
])("a signing request is refused: %s", (reason, pem) => {
	expect(readSigningRequest(request).dnsNames).toEqual(["client.consul"]);
	expect(() => readSigningRequest(pem)).toThrow(reason);
});
