import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { createKeyPair } from "../../../../lib/x509/index.ts";
import { read, write } from "../../../datacenter/testing/test-server.ts";
import { advanceUntilSettled, startPair } from "../testing/server-pair.ts";

test("a client uses its server's CA, which signs service keys", async () => {
	const { endpoints, client, clock } = await startPair();
	const { value } = await advanceUntilSettled(clock, client.authority.roots(read));
	expect((await endpoints.authority?.roots(read))?.value).toEqual(value);
	const { publicKey } = createKeyPair();
	const signed = await advanceUntilSettled(clock, client.authority.signService({ service: "web", publicKey }, write));
	const root = new X509Certificate(value?.roots[0]?.certificate ?? "");
	expect(new X509Certificate(signed.certificate).verify(root.publicKey)).toBe(true);
	await expect(
		advanceUntilSettled(clock, client.authority.signService({ service: "web", publicKey: "x" }, write)),
	).rejects.toThrow("cannot parse the public key to sign");
});
