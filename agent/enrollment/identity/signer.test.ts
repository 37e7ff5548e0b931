import { createPublicKey, X509Certificate } from "node:crypto";
import type { AddressInfo } from "node:net";
import { connect, createServer } from "node:tls";
import { expect, it } from "vitest";
import type { Identity } from "./identity.ts";
import { createAgentKey } from "./join-request.ts";
import { sealFor, unsealWithPrivateKey } from "./seal.ts";
import {
	caId,
	createSigner,
	datacenterSigner,
	type Signer,
	type SignerAccess,
	signAgentCertificate,
	signDatacenterCertificate,
	signerFromIdentity,
} from "./signer.ts";

const nowMs = Date.now();
const pemOf = () => createAgentKey().export({ type: "pkcs8", format: "pem" }).toString();
const publicOf = (privateKey: string) => createPublicKey(privateKey).export({ type: "spki", format: "pem" }).toString();
const server = pemOf();
const access: SignerAccess = { nodeId: "id-1", privateKey: server, sealKey: "" };
const servers = { "id-1": publicOf(server) };

function certified(signer: Signer, { datacenter = "dc1", own = access } = {}) {
	const agent = {
		node: "s1",
		nodeId: "id-1",
		kind: "server",
		datacenter,
		publicKey: publicOf(server),
		nowMs,
	} as const;
	return { cert: signAgentCertificate({ signer, domain: "consul" }, agent, own), key: server };
}

/** Returns whether both sides of a connection accept a signer's certificates if they trust only this CA. */
async function areAccepted(signer: Signer, trusted: string, options: Parameters<typeof certified>[1] = {}) {
	const files = { ...certified(signer, options), ca: [trusted] };
	const listening = createServer({ ...files, requestCert: true, rejectUnauthorized: true }, (socket) =>
		socket.end("in"),
	);
	await new Promise<void>((resolve) => listening.listen(0, "127.0.0.1", resolve));

	const { port } = listening.address() as AddressInfo;
	const socket = connect({
		...files,
		port,
		host: "127.0.0.1",
		servername: `server.${options.datacenter ?? "dc1"}.consul`,
	});

	const response = await new Promise<string>((resolve) => {
		socket.on("data", (data) => resolve(data.toString()));
		socket.on("error", () => resolve(""));
		socket.on("close", () => resolve(""));
	});

	socket.destroy();
	listening.close();
	return response === "in";
}

it("lets agents that trust only a previous CA accept the certificates of a new one", async () => {
	const first = createSigner("first", { nowMs, servers });
	const second = createSigner("second", { nowMs, servers, previous: { signer: first, access } });
	const third = createSigner("third", { nowMs, servers, previous: { signer: second, access } });
	for (const { certificate } of [first, second, third]) expect(await areAccepted(third, certificate)).toBe(true);
	const stranger = createSigner("first", { nowMs, servers });
	expect(await areAccepted(third, stranger.certificate)).toBe(false);
	// After a key theft, the new CA is not chained to the old one.
	expect(await areAccepted(createSigner("third", { nowMs, servers }), first.certificate)).toBe(false);
});

it("lets another datacenter's CA sign for that datacenter only", async () => {
	const first = createSigner("first", { nowMs, servers });
	const root = createSigner("second", { nowMs, servers, previous: { signer: first, access } });
	const key = pemOf();
	const ca = { datacenter: "dc2", id: "00000000-0000-4000-8000-000000000001", publicKey: publicOf(key), nowMs };
	const certificates = signDatacenterCertificate({ signer: root, domain: "consul" }, ca, access);
	const { sealKey, ...signer } = datacenterSigner(certificates, key);
	const own = { ...access, sealKey };
	for (const { certificate } of [first, root])
		expect(await areAccepted(signer, certificate, { datacenter: "dc2", own })).toBe(true);
	expect(await areAccepted(signer, root.certificate, { datacenter: "dc1", own })).toBe(false);
});

it("gives the key only to servers for which it was encrypted, or that have the seal key", () => {
	const { sealKey, ...signer } = createSigner("first", { nowMs, servers });
	const { cert } = certified(signer);
	expect(new X509Certificate(cert).verify(new X509Certificate(signer.certificate).publicKey)).toBe(true);

	const other = { nodeId: "id-2", privateKey: pemOf(), sealKey: "" };
	const agent = {
		node: "x",
		nodeId: "x",
		kind: "client",
		datacenter: "dc1",
		publicKey: publicOf(server),
		nowMs,
	} as const;
	const sign = (own: SignerAccess) => signAgentCertificate({ signer, domain: "consul" }, agent, own);

	expect(() => sign(other)).toThrow(/cannot decrypt the key/);
	expect(() => sign({ ...other, nodeId: "id-1" })).toThrow(/cannot decrypt the key/);
	expect(sign({ ...other, sealKey })).toContain("BEGIN CERTIFICATE");
	expect(caId(signer.certificate)).toMatch(/^[\da-f]{64}$/);
});

it("finds the certificate of a key that was stored before the first CA rotation", () => {
	const { sealKey, ...first } = createSigner("first", { nowMs, servers: {} });
	const { certificate: next } = createSigner("second", { nowMs, servers });
	const identity = { authorities: [next, first.certificate], authorityKey: { sealed: first.sealedKey, sealKey } };
	const signer = signerFromIdentity(identity as unknown as Identity) ?? first;
	const { cert } = certified(signer, { own: { ...access, sealKey } });
	expect(new X509Certificate(cert).verify(new X509Certificate(first.certificate).publicKey)).toBe(true);
	expect(signer.certificate).toBe(first.certificate);
});

it("detects changes of a text that was encrypted for an agent", () => {
	const sealed = sealFor(publicOf(server), "secret");
	expect(unsealWithPrivateKey(sealed, server)).toBe("secret");
	expect(() => unsealWithPrivateKey(`A${sealed.slice(1)}`, server)).toThrow(/cannot decrypt/);
	expect(() => unsealWithPrivateKey(sealed.replace(/.{4}$/, "AAAA"), server)).toThrow(/cannot decrypt/);
});
