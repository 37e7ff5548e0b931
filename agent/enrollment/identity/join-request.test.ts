import { createPublicKey, verify } from "node:crypto";
import type { AddressInfo } from "node:net";
import { createServer, type Server } from "node:tls";
import { afterEach, expect, it } from "vitest";
import { createCa, createKeyPair, signCertificate } from "../../../lib/x509/index.ts";
import { caHash, createAgentKey, requestJoin } from "./join-request.ts";
import type { JoinToken } from "./join-token.ts";
import { bindingBytes, bindingLabel, decodeJoinRequest, type JoinResponse, joinProtocol } from "./messages.ts";

const validity = { days: 90, nowMs: Date.now() };
const ca = createCa({ commonName: "disco dc1" }, validity);
const foreign = createCa({ commonName: "disco dc1" }, validity);

const servers: Server[] = [];
afterEach(() => {
	for (const server of servers.splice(0)) server.close();
});

/** Starts a server that records everything it receives, and admits every agent. */
async function startServer({
	issuer = ca,
	name = "server.dc1.consul",
	nowMs = validity.nowMs,
	refusal = undefined as JoinResponse | undefined,
	/** Tampers with the response. */
	alter = (text: string) => text,
	/** The time at which the server signs the agent's certificate, and the key that it puts into it. */
	signedMs = validity.nowMs,
	signedKey = "",
} = {}) {
	const keys = createKeyPair();
	const subject = { commonName: "s1", dnsNames: [name] };
	const certificate = signCertificate(issuer, { publicKey: keys.publicKey, subject, days: 90, nowMs });
	const received: string[] = [];
	const options = { cert: certificate + issuer.certificate, key: keys.privateKey, ALPNProtocols: [joinProtocol] };

	const server = createServer(options, (socket) => {
		socket.on("error", () => undefined);
		socket.on("data", (line) => {
			received.push(line.toString());
			if (refusal !== undefined) return void socket.end(JSON.stringify(refusal));
			const { publicKey, signature } = decodeJoinRequest(line.toString());
			const binding = socket.exportKeyingMaterial(bindingBytes, bindingLabel, Buffer.alloc(0));
			const isSigned = verify("sha256", binding, publicKey, Buffer.from(signature, "base64"));
			const own = { publicKey: signedKey || publicKey, subject: { commonName: "n2" }, days: 90, nowMs: signedMs };
			const admission = { kind: "client", certificate: signCertificate(issuer, own) };
			socket.end(alter(JSON.stringify(isSigned ? { error: "", admission } : { error: "the signature is wrong" })));
		});
	});

	servers.push(server);
	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, received };
}

const tokenFor = (...addresses: readonly string[]): JoinToken => ({
	kind: "client",
	id: "01abcdef",
	secret: Buffer.alloc(16, 7),
	datacenter: "dc1",
	domain: "consul",
	authorityHash: caHash(ca.certificate),
	servers: addresses,
});
const applicant = () => ({ node: "n2", nodeId: "id-2", privateKey: createAgentKey() });

it("gets a certificate for its own key, also if the first server is gone", async () => {
	const { address, received } = await startServer();
	const asking = applicant();
	const admission = await requestJoin(tokenFor("127.0.0.1:1", address), asking);
	expect(admission.kind).toBe("client");
	expect(createPublicKey(admission.certificate).equals(createPublicKey(asking.privateKey))).toBe(true);
	expect(received).toHaveLength(1);
});

it("sends nothing to a server of another cluster, or to a client that poses as a server", async () => {
	const other = await startServer({ issuer: foreign });
	await expect(requestJoin(tokenFor(other.address), applicant())).rejects.toThrow(
		/the server has a different CA.*nothing was sent/,
	);
	const client = await startServer({ name: "client.dc1.consul" });
	await expect(requestJoin(tokenFor(client.address), applicant())).rejects.toThrow(/server\.dc1\.consul/);
	expect([...other.received, ...client.received]).toEqual([]);
});

it("asks the next server if one cannot decide, but not if it has refused", async () => {
	const good = await startServer();
	const leaderless = await startServer({ refusal: { error: "no leader", mayChange: true } });
	expect((await requestJoin(tokenFor(leaderless.address, good.address), applicant())).kind).toBe("client");
	const refusing = await startServer({ refusal: { error: "the join token was used already" } });
	await expect(requestJoin(tokenFor(refusing.address, good.address), applicant())).rejects.toThrow(
		/^the join token was/,
	);
	expect(good.received).toHaveLength(1);
});

it("names this machine's clock if a certificate has expired by it", async () => {
	const { address, received } = await startServer({ nowMs: validity.nowMs - 100 * 86_400_000 });
	await expect(requestJoin(tokenFor(address), applicant())).rejects.toThrow(
		/expired according to this machine's clock \(\d{4}-/,
	);
	expect(received).toEqual([]);
});

it("rejects a tampered response, and one meant for another agent", async () => {
	const cut = await startServer({ alter: (text) => text.slice(0, -10) });
	await expect(requestJoin(tokenFor(cut.address), applicant())).rejects.toThrow("the server's response is incomplete");
	const empty = await startServer({ alter: () => "" });
	await expect(requestJoin(tokenFor(empty.address), applicant())).rejects.toThrow("without responding");
	const other = await startServer({ signedKey: createKeyPair().publicKey });
	await expect(requestJoin(tokenFor(other.address), applicant())).rejects.toThrow("for a different key");
});

it("says which clock is wrong", async () => {
	const days = (count: number) => validity.nowMs + count * 86_400_000;
	const ahead = await startServer({ signedMs: days(3) });
	await expect(requestJoin(tokenFor(ahead.address), applicant())).rejects.toThrow(
		/the server's clock is at least 3 days ahead/,
	);
	const later = createCa({ commonName: "disco dc1" }, { days: 90, nowMs: days(5) });
	const future = await startServer({ issuer: later, nowMs: days(5) });
	const token = { ...tokenFor(future.address), authorityHash: caHash(later.certificate) };
	await expect(requestJoin(token, applicant())).rejects.toThrow(/this machine's clock is at least 5 days behind/);
	expect(future.received).toEqual([]);
});
