import { expect, test } from "vitest";
import { derElements } from "./der-reader.ts";
import { readSigningRequest } from "./signing-request.ts";

test.each(["3080", "300501", "3085000000000100"])("the element %s is damaged", (hex) => {
	expect(() => derElements(Buffer.from(hex, "hex"))).toThrow("incomplete or damaged");
});

test("a signing request without a key is refused", () => {
	const pem = "-----BEGIN CERTIFICATE REQUEST-----\nMAA=\n-----END CERTIFICATE REQUEST-----";
	expect(() => readSigningRequest(pem)).toThrow("it is incomplete");
});
