import { generateKeyPairSync } from "node:crypto";
import { decodeJoinToken, encodeJoinToken } from "../../../agent/enrollment/identity/join-token.ts";
import { decodeBoundJoinRequest, decodeJoinRequest } from "../../../agent/enrollment/identity/messages.ts";
import { parseJwt } from "../../../agent/security/authorization/acl/login/jwt.ts";
import { decodeNames } from "../../../lib/x509/alternative-names.ts";
import { createSigningRequest, readSigningRequest } from "../../../lib/x509/signing-request.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const begin = "-----BEGIN CERTIFICATE REQUEST-----\n";
const end = "\n-----END CERTIFICATE REQUEST-----\n";

/** Fuzzes signing requests (as DER), join tokens, join requests and JSON Web Tokens. */
export const target: Target = {
	bytesMax: 16 * 1024,
	*samples() {
		const { privateKey } = generateKeyPairSync("ed25519");
		const names = { dnsNames: ["a.b"], uris: ["spiffe://c"], ipAddresses: ["10.0.0.1", "::1"] };
		yield Buffer.from(createSigningRequest(names, privateKey).replace(begin, "").replace(end, ""), "base64");
		const hashes = { id: "01abcdef", secret: Buffer.alloc(16, 7), authorityHash: Buffer.alloc(32, 9) };
		yield encodeJoinToken({
			kind: "client",
			...hashes,
			datacenter: "dc1",
			domain: "consul",
			servers: ["10.0.0.1:8300"],
		});
		yield `${Buffer.from('{"alg":"ES256"}').toString("base64url")}.${Buffer.from('{"exp":1}').toString("base64url")}.AAAA`;
		yield '{"Name": "a", "PublicKey": "b", "Proof": "c", "ClockMs": 5}';
	},
	run(input) {
		catchExpected(
			() => readSigningRequest(begin + input.toString("base64") + end),
			withCode("SIGNING_REQUEST_INVALID"),
		);
		catchExpected(
			() => decodeNames(input),
			(error) => error.constructor === Error,
		);
		const text = input.toString();
		catchExpected(() => decodeJoinToken(text), withCode("JOIN_TOKEN_INVALID"));
		const isRefusal = withCode("JSON_INVALID", "JSON_FIELD_INVALID");
		catchExpected(() => decodeJoinRequest(text), isRefusal);
		catchExpected(() => decodeBoundJoinRequest(text), isRefusal);
		catchExpected(() => parseJwt(text), withCode("ACL_INVALID"));
	},
};
