import { createPrivateKey, X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { createCa, createKeyPair, createSigningRequest } from "../../../lib/x509/index.ts";
import { read, startServer, write } from "../../datacenter/testing/test-server.ts";
import { signConsulCsr } from "../../rpc/forward/families/signing-requests.ts";
import { aclTestSettings, startAclServer } from "../../security/authorization/acl/testing/acl-server.ts";
import { createSealKey, seal } from "../identity/index.ts";

const agentUri = (node: string, datacenter = "dc1") => `spiffe://unknown/agent/client/dc/${datacenter}/id/${node}`;

/** Returns a request like the one that a Consul client agent sends. */
function requestFor(uris: readonly string[], dnsNames: readonly string[] = ["localhost"]) {
	const privateKey = createPrivateKey(createKeyPair().privateKey);
	return {
		csr: createSigningRequest({ uris, dnsNames, ipAddresses: ["127.0.0.1", "10.0.0.9"] }, privateKey),
		datacenter: "dc1",
	};
}

/** Starts a server of a cluster that `disco cluster init` created. */
async function startSecureServer() {
	const sealKey = createSealKey();
	const enrollment = {
		signerAccess: () => ({ nodeId: "", privateKey: "", sealKey }),
		servers: () => ["10.0.0.1:8300"],
		joinAddresses: () => ["10.0.0.1:8301"],
		gossipKey: async () => "gossip-key",
		createGossipKey: async () => new Uint8Array(),
		gossipKeyWithReference: () => undefined,
		agents: () => [],
		agentsWithoutGossipKey: async () => new Set<string>(),
		datacenterLinks: { wanAddresses: () => ({ join: [], servers: [] }), primary: () => undefined },
	};
	const started = await startAclServer(aclTestSettings(), {}, { enrollment: () => enrollment });
	const made = createCa({ commonName: "disco dc1" }, { days: 3650, nowMs: started.clock.nowMs() });
	const content = { authority: made.certificate, sealedKey: seal(made.privateKey, sealKey), domain: "consul" };

	started.store.enrollmentChange(1_000, { kind: "create", content });
	const { authority, enrollment: members } = started.endpoints;
	return { ...started, authority, members, root: new X509Certificate(made.certificate) };
}

it("signs certificates of Consul's agents, with the trust domain and the names that they ask for", async () => {
	const { authority } = (await startServer()).endpoints;
	const signed = await signConsulCsr(authority, requestFor([agentUri("K 1")]), write);
	expect(signed).toMatchObject({ Agent: "K 1", Service: "" });

	const certificate = new X509Certificate(signed.CertPEM);
	const { value } = await authority.roots(read);
	expect(certificate.subjectAltName).toBe(
		`DNS:localhost, URI:spiffe://${value?.trustDomain}/agent/client/dc/dc1/id/K%201, IP Address:127.0.0.1, IP Address:10.0.0.9`,
	);
	expect(certificate.verify(new X509Certificate(value?.roots[0]?.certificate ?? "").publicKey)).toBe(true);

	const service = await signConsulCsr(authority, requestFor(["spiffe://x.consul/ns/default/dc/dc1/svc/web"]), write);
	expect(service).toMatchObject({
		Agent: "",
		Service: "web",
		ServiceURI: expect.stringMatching(/\/dc\/dc1\/svc\/web$/),
	});
});

it.each([
	[[agentUri("k1", "dc2")], "localhost", 'for datacenter "dc2"'],
	[[agentUri("k1"), agentUri("k2")], "localhost", "several URIs"],
	[["https://example.com"], "localhost", "not a SPIFFE ID"],
	[["spiffe://x.consul/other"], "localhost", "does not identify an agent or a service"],
	[[agentUri("k1")], "server.dc1.consul", "reserved for servers"],
	[[agentUri("k1")], "k1.Server.dc2.Consul.", "reserved for servers"],
	[[agentUri("k1")], "s*.dc1.consul", "reserved for servers"],
])("refuses a request for %j and %s", async (uris, name, why) => {
	const { authority } = (await startServer()).endpoints;
	await expect(signConsulCsr(authority, requestFor(uris, [name]), write)).rejects.toThrow(why);
});

it("uses the cluster's agent CA if there is one, and only names derived from the node", async () => {
	const { authority, members, root } = await startSecureServer();
	const signed = await signConsulCsr(authority, requestFor([agentUri("k1")], ["bank.example.com"]), write);
	const certificate = new X509Certificate(signed.CertPEM);
	expect(certificate.verify(root.publicKey)).toBe(true);
	expect(["client.dc1.consul", "k1.node.dc1.consul"].map((name) => certificate.checkHost(name))).not.toContain(
		undefined,
	);
	expect([certificate.checkHost("bank.example.com"), certificate.checkIP("10.0.0.9")]).toEqual([undefined, undefined]);

	const { value } = await authority.roots(read);
	expect(value?.roots.map((each) => each.certificate)).toEqual([root.toString()]);
	expect(await members.agents(write)).toMatchObject([{ node: "k1", isConsul: true, kind: "client", accessorIds: [] }]);

	const { publicKey } = createKeyPair();
	const service = await authority.signService({ service: "web", publicKey }, write);
	expect(new X509Certificate(service.certificate).verify(root.publicKey)).toBe(true);
});

it("admits Consul's agents for a year, again with the same tokens, until they are removed", async () => {
	const { authority, members, clock, store } = await startSecureServer();
	const { publicKey } = createKeyPair();
	const first = await members.admitConsul({ node: "k1", publicKey }, write);
	expect(first).toMatchObject({ gossipKey: "gossip-key", join: ["10.0.0.1:8301"], datacenter: "dc1" });
	expect(first.authorityKey).toBeUndefined();

	const days = (Date.parse(new X509Certificate(first.certificate).validTo) - clock.nowMs()) / 86_400_000;
	expect(Math.round(days)).toBe(365);
	const again = await members.admitConsul({ node: "k1", publicKey: "" }, write);
	expect([again.tokens, again.certificate]).toEqual([first.tokens, ""]);

	await members.remove("k1", write);
	await expect(signConsulCsr(authority, requestFor([agentUri("k1")]), write)).rejects.toThrow(
		"was removed from the cluster",
	);
	const next = await members.admitConsul({ node: "k1", publicKey: "" }, write);
	expect(next.tokens).not.toEqual(first.tokens);
	expect(await signConsulCsr(authority, requestFor([agentUri("k1")]), write)).toMatchObject({ Agent: "k1" });
	await expect(members.admitConsul({ node: "K1", publicKey }, write)).rejects.toThrow("lowercase letters");

	const tokens = store.acl.tokens.list().value.length;
	await expect(members.admitConsul({ node: "k2", publicKey: "x" }, write)).rejects.toThrow(
		"cannot parse the agent's public key",
	);
	expect(store.acl.tokens.list().value).toHaveLength(tokens);
});
