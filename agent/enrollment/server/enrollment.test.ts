import { createPublicKey, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../../lib/env/testing/index.ts";
import { createCa } from "../../../lib/x509/index.ts";
import { read, write } from "../../datacenter/testing/test-server.ts";
import type { EnrollmentEndpoints, JoinTokenInput } from "../../endpoints/enrollment-endpoints.ts";
import type { ServerPool } from "../../endpoints/server-pool.ts";
import { aclTestSettings, startAclServer, token } from "../../security/authorization/acl/testing/acl-server.ts";
import { globalManagement } from "../../security/policy/index.ts";
import { addressProof, createAgentKey, createSealKey, decodeJoinToken, seal } from "../identity/index.ts";
import type { DatacenterLinks } from "./datacenter.ts";

const sealKey = createSealKey();
const id = (number: number) => `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;

/** Returns the fields that prove that an agent has its key. */
function proof(privateKey: KeyObject) {
	const binding = randomBytes(32);
	return {
		publicKey: createPublicKey(privateKey).export({ type: "spki", format: "pem" }).toString(),
		binding: binding.toString("base64"),
		signature: sign("sha256", binding, privateKey).toString("base64"),
	};
}

/** The primary datacenter of the clusters that are started. */
let primary: ReturnType<DatacenterLinks["primary"]>;

/** Starts the first server of a cluster. */
async function startCluster(pool: Partial<ServerPool> = {}, seed = 1, fakeClock = new FakeClock(), routesKey?: string) {
	const enrollment = {
		routesKey,
		signerAccess: () => ({ nodeId: id(1), privateKey: "", sealKey }),
		servers: () => ["10.0.0.1:8300"],
		joinAddresses: () => ["10.0.0.1:8301"],
		gossipKey: async () => "gossip-key",
		createGossipKey: async () => Uint8Array.of(1),
		gossipKeyWithReference: (reference: Uint8Array) => (reference[0] === 1 ? Uint8Array.of(2) : undefined),
		agents: () => [],
		agentsWithoutGossipKey: async () => new Set<string>(),
		datacenterLinks: {
			wanAddresses: () => ({ join: ["10.0.0.1:8302"], servers: ["10.0.0.1:8300"] }),
			primary: () => primary,
		},
	};
	const started = await startAclServer(aclTestSettings(), pool, {
		enrollment: () => enrollment,
		random: fakeRandom(seed),
		fakeClock,
	});
	const { clock, endpoints, store } = started;
	const authority = createCa({ commonName: "disco dc1" }, { days: 3650, nowMs: clock.nowMs() });
	const content = {
		authority: authority.certificate,
		sealedKey: seal(authority.privateKey, sealKey),
		domain: "consul",
	};

	store.enrollmentChange(1_000, { kind: "create", content });
	const members = endpoints.enrollment;

	const apply = async (input: Partial<JoinTokenInput>, fields: object = {}) => {
		const asked = { kind: "client", ttlMs: 3_600_000, uses: 1, node: "", ...input } as const;
		const token = decodeJoinToken((await members.createToken(asked, write)).token);
		return {
			tokenId: token.id,
			secret: Buffer.from(token.secret).toString("base64"),
			agentToken: "",
			nodeId: id(2),
			node: "n2",
			clockMs: clock.nowMs(),
			...proof(createAgentKey()),
			...fields,
		};
	};

	return { ...started, members, apply, authority };
}

it("admits an agent with a certificate, a token for its node only, and no CA key", async () => {
	const { members, apply, acl, authority } = await startCluster();
	const admission = await members.admit(await apply({}), write);
	const certificate = new X509Certificate(admission.certificate);
	expect(certificate.verify(new X509Certificate(authority.certificate).publicKey)).toBe(true);
	expect(certificate.checkHost("client.dc1.consul")).toBeDefined();
	expect(certificate.checkHost("server.dc1.consul")).toBeUndefined();
	expect(admission).toMatchObject({
		kind: "client",
		datacenter: "dc1",
		gossipKey: "gossip-key",
		join: ["10.0.0.1:8301"],
	});
	expect([admission.authorityKey, admission.routesKey, admission.tokens?.balancer]).toEqual([
		undefined,
		undefined,
		undefined,
	]);

	const own = (await acl.ownToken({ ...read, token: admission.tokens?.agent ?? "" })).value;
	expect(own?.nodeIdentities).toEqual([{ node: "n2", datacenter: "dc1" }]);
	expect(own?.policies).toEqual([]);
});

it("gives an agent of a cluster with balancers their token and secret, but not when it renews its certificate", async () => {
	const { members, apply, acl } = await startCluster({}, 1, new FakeClock(), "secret");
	const applicant = await apply({});
	const { routesKey, tokens } = await members.admit(applicant, write);
	expect(routesKey).toBe("secret");
	const own = (await acl.ownToken({ ...read, token: tokens?.balancer ?? "" })).value;
	expect(own?.templatedPolicies).toMatchObject([{ template: "disco/balancer" }]);
	const renewed = await members.admit(
		{ ...applicant, tokenId: "", secret: "", agentToken: tokens?.agent ?? "" },
		write,
	);
	expect(renewed.routesKey).toBeUndefined();
});

it("withholds both if the join token says so, also from an agent that asks again", async () => {
	const { members, apply } = await startCluster({}, 1, new FakeClock(), "secret");
	const applicant = await apply({ noBalancer: true });
	for (const { routesKey, tokens } of [await members.admit(applicant, write), await members.admit(applicant, write)])
		expect([routesKey, Object.keys(tokens ?? {})]).toEqual([undefined, ["agent", "dns", "registrator", "template"]]);
	await expect(apply({ kind: "server", noBalancer: true })).rejects.toThrow("only for clients");
});

it("gives a rotated routes key only to agents with a balancer", async () => {
	const key = Buffer.alloc(32, 7).toString("base64");
	const { members, apply } = await startCluster({}, 1, new FakeClock(), key);
	const applicants = [await apply({}), await apply({ noBalancer: true }, { nodeId: id(3), node: "n3" })];
	const renewals = [];
	for (const each of applicants)
		renewals.push({ ...each, agentToken: (await members.admit(each, write)).tokens?.agent ?? "" });

	await expect(members.replaceRoutesKey("short", write)).rejects.toThrow("32 bytes");
	await members.replaceRoutesKey(key, write);
	const renewed = await Promise.all(renewals.map((each) => members.admit(each, write)));
	expect(renewed.map(({ routesKey }) => routesKey)).toEqual([key, undefined]);
});

it("gives servers the CA key, and a name that only servers have", async () => {
	const { members, apply } = await startCluster();
	const admission = await members.admit(await apply({ kind: "server" }), write);
	expect(admission.authorityKey?.sealKey).toBe(sealKey);
	expect(new X509Certificate(admission.certificate).checkHost("server.dc1.consul")).toBeDefined();
});

it("admits a datacenter with a CA for its own names, and a replication token", async () => {
	const { members, apply, acl, authority } = await startCluster();
	const create = async (node: string, fields: Partial<JoinTokenInput> = {}) =>
		members.createToken({ kind: "datacenter", ttlMs: 60_000, uses: 1, node, ...fields }, write);
	await expect(create("dc1")).rejects.toThrow("this is datacenter dc1");
	await expect(create("D 2")).rejects.toThrow(/^invalid datacenter name "D 2": use/);
	await expect(create("dc2", { uses: 2 })).rejects.toThrow("can be used only once");

	const applicant = await apply({ kind: "datacenter", node: "dc2" }, { node: "*.dc2" });
	const admission = await members.admit(applicant, write);
	const certificate = new X509Certificate(admission.certificate);
	expect(certificate.ca && certificate.verify(new X509Certificate(authority.certificate).publicKey)).toBe(true);
	expect(admission).toMatchObject({
		kind: "datacenter",
		datacenter: "dc2",
		join: [],
		primary: { datacenter: "dc1", join: ["10.0.0.1:8302"], servers: ["10.0.0.1:8300"] },
	});

	const own = (await acl.ownToken({ ...read, token: admission.tokens?.replication ?? "" })).value;
	expect(own).toMatchObject({ local: false, templatedPolicies: [{ template: "disco/replication" }] });
	expect(await members.agents(write)).toMatchObject([{ node: "*.dc2", kind: "datacenter" }]);
	await expect(create("dc2")).rejects.toThrow("datacenter dc2 has already joined");
});

it("refuses tokens that are unknown, revoked, used, expired or for another node, and says what to do", async () => {
	const { members, apply, clock } = await startCluster();
	const refusal = async (applicant: Parameters<typeof members.admit>[0]) =>
		members.admit(applicant, write).then(
			() => "admitted",
			(error: Error) => error.message,
		);
	const wrong = { ...(await apply({})), secret: Buffer.alloc(16).toString("base64") };

	expect(await refusal(wrong)).toMatch(
		/^the join token is unknown or was revoked; .*disco cluster token create client$/,
	);

	const revoked = await apply({});
	await members.deleteToken(revoked.tokenId, write);
	expect(await refusal(revoked)).toMatch(/unknown or was revoked/);
	expect(await refusal(await apply({ node: "n9" }))).toBe('the join token is valid only for node "n9"');

	const used = await apply({});
	expect(await refusal(used)).toBe("admitted");
	expect(await refusal({ ...used, nodeId: id(3), node: "n3" })).toMatch(/^the join token has already been used/);
	expect(await refusal(await apply({}, { nodeId: id(3) }))).toMatch(
		/^another agent has the name "n2"; .*disco cluster remove n2$/,
	);
	expect(await refusal(await apply({}, { node: "n3" }))).toMatch(/^another agent has or had the node ID 0{8}-/);

	const late = await apply({}, { nodeId: id(4), node: "n4" });
	await clock.advanceAsync(3 * 3_600_000);
	expect(await refusal(late)).toMatch(
		/^the join token expired 2 hours ago \(the clocks differ by 3 hours\); .*token create client$/,
	);
});

it("replies again to an agent that missed the reply, and renews certificates with the agent's token", async () => {
	const { members, apply, acl } = await startCluster();
	const applicant = await apply({});
	const first = await members.admit(applicant, write);
	const second = await members.admit(applicant, write);
	expect((await acl.ownToken({ ...read, token: first.tokens?.agent ?? "" })).value).toBeUndefined();
	const renewal = { ...applicant, tokenId: "", secret: "", agentToken: second.tokens?.agent ?? "" };
	const renewed = await members.admit(renewal, write);
	expect(renewed.tokens).toBeUndefined();
	await members.remove("n2", write);
	await expect(members.admit(renewal, write)).rejects.toThrow("this agent was removed from the cluster");
	await expect(members.admit(applicant, write)).rejects.toThrow();
	expect(await members.agents(write)).toMatchObject([{ node: "n2", isRemoved: true }]);
});

it("gives nothing to an agent that does not have the key of the node that it names", async () => {
	const { members, apply } = await startCluster();
	const key = createAgentKey();
	const server = await apply({ kind: "server" }, { nodeId: id(1), node: "n1", ...proof(key) });
	const { tokens } = await members.admit(server, write);
	const other = proof(createAgentKey());
	const { publicKey } = server;

	// Every agent sees a server's certificate, and therefore its public key.
	const posing = await apply({}, { nodeId: id(1), node: "n1", ...other, publicKey });
	await expect(members.admit(posing, write)).rejects.toThrow("the request was not signed for this connection");

	const short = { binding: "", signature: sign("sha256", Buffer.alloc(0), key).toString("base64") };
	await expect(members.admit({ ...server, ...short }, write)).rejects.toThrow("not signed for this connection");
	// A snapshot contains the agents' tokens.
	const renewal = { ...server, tokenId: "", secret: "", agentToken: tokens?.agent ?? "" };
	await expect(members.admit({ ...renewal, ...other }, write)).rejects.toThrow("was removed");
	await expect(members.admit({ ...renewal, node: "n3" }, write)).rejects.toThrow("was removed");

	const renewed = await members.admit(renewal, write);
	expect([renewed.kind, renewed.authorityKey]).toEqual(["server", undefined]);
});

it("names the agent's address in its certificate only if a server has seen it", async () => {
	const { members, apply } = await startCluster();
	const addressIn = async (fields: { readonly from: string; readonly fromProof?: string }) => {
		const { binding, ...request } = await apply({}, fields);
		const fromProof = fields.fromProof ?? addressProof({ binding, from: fields.from }, sealKey);
		const { certificate } = await members.admit({ ...request, binding, fromProof }, write);
		await members.remove("n2", write);
		return new X509Certificate(certificate).checkIP("10.0.0.2");
	};
	expect(await addressIn({ from: "10.0.0.2" })).toBe("10.0.0.2");
	const again = { nodeId: id(3) };
	expect(await addressIn({ from: "10.0.0.2", fromProof: "invented", ...again })).toBeUndefined();
});

it("takes the vote of a removed server, but never that of the last one", async () => {
	let servers = [1, 2].map((number) => ({
		id: id(number),
		node: `n${number}`,
		address: "",
		leader: number === 1,
		voter: true,
	}));
	const transfers: unknown[] = [];

	const { members, apply } = await startCluster({
		servers: () => servers,
		remove: async (gone) => {
			servers = servers.filter((each) => each.id !== gone);
		},
		transferLeadership: async (to) => void transfers.push(to),
	});

	for (const number of [1, 2])
		await members.admit(await apply({ kind: "server" }, { nodeId: id(number), node: `n${number}` }), write);
	// The caller retries this and reaches the new leader.
	await expect(members.remove("n1", write)).rejects.toMatchObject({ code: "NO_LEADER" });
	expect(transfers).toEqual([undefined]);

	await members.remove("n2", write);
	await members.remove("n2", write);
	expect(servers.map(({ node }) => node)).toEqual(["n1"]);
	await expect(members.remove("n1", write)).rejects.toThrow(/^"n1" is the only voting server.*last copy/);
	expect(await members.agents(write)).toMatchObject([{ isRemoved: false }, { isRemoved: true }]);
});

it("returns a new gossip key only to agents that belong to the cluster", async () => {
	const { members, apply } = await startCluster();
	await members.admit(await apply({}), write);
	const reference = await members.createGossipKey(write);
	expect(await members.gossipKey("n2", reference, write)).toBe("Ag==");
	await expect(members.gossipKey("n2", "", write)).rejects.toThrow("does not have this gossip key");
	await members.remove("n2", write);
	await expect(members.gossipKey("n2", reference, write)).rejects.toThrow('no agent of this cluster has the name "n2"');
});

it("gets a gossip key that was created in the primary datacenter from there", async () => {
	const { members, apply } = await startCluster();
	await members.admit(await apply({}), write);
	const asked: unknown[] = [];

	const gossipKey = async (...question: readonly unknown[]) => {
		asked.push(question);
		return "Aw==";
	};

	primary = {
		datacenter: { datacenter: "dc0", join: [], servers: [] },
		token: "replication",
		enrollment: () => ({ gossipKey }) as unknown as EnrollmentEndpoints,
		renew: () => Promise.reject(new Error("unused")),
	};

	try {
		expect(await members.gossipKey("n2", "Bw==", write)).toBe("Aw==");
	} finally {
		primary = undefined;
	}
	expect(asked).toEqual([["*.dc1", "Bw==", { datacenter: "dc0", token: "replication" }]]);
});

it("refuses names and IDs by which an agent could not be removed", async () => {
	const { members, apply } = await startCluster();
	await expect(members.admit(await apply({}, { nodeId: "2" }), write)).rejects.toThrow("is not a UUID");
	await expect(members.admit(await apply({}, { node: "N2" }), write)).rejects.toThrow(/"N2".*lowercase.*-node/);
	await expect(apply({ node: "N2" })).rejects.toThrow(/"N2".*lowercase.*-node/);
	const both = [await apply({}), await apply({}, { nodeId: id(3) })].map((each) => members.admit(each, write));
	const outcomes = await Promise.allSettled(both);
	expect(outcomes.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
});

it("survives a snapshot, which does not contain the CA key", async () => {
	const { members, apply, store, authority } = await startCluster();
	await members.admit(await apply({ uses: 2 }), write);
	const records = [...store.snapshot().records];
	expect(JSON.stringify(records, (_, value) => (typeof value === "bigint" ? String(value) : value))).not.toContain(
		authority.privateKey.split("\n")[1],
	);
	const restore = store.restore();
	for (const record of records) restore.add(record);
	restore.finish();
	expect(await members.agents(write)).toHaveLength(1);
	expect(await members.tokens(write)).toMatchObject([{ usesLeft: 1 }]);
});

it("keeps its agents and tokens when an old snapshot or one of another cluster is restored", async () => {
	const { members, apply, acl, endpoints } = await startCluster();
	const input = token({ policies: [{ id: globalManagement.id }] });
	const management = { ...write, token: (await acl.setToken(input, true, write)).secretId };
	const save = async (of: typeof endpoints) => {
		const pieces: Uint8Array[] = [];
		for await (const piece of (await of.snapshot.save(read)).archive) pieces.push(piece);
		return pieces;
	};
	const agentOf = (number: number) => ({ nodeId: id(number), node: `n${number}` });
	const gone = await members.admit(await apply({}, agentOf(2)), write);
	const { tokenId: revokedId } = await apply({ uses: 5 });
	const used = await apply({}, agentOf(3));
	const old = await save(endpoints);
	await members.remove("n2", write);
	await members.deleteToken(revokedId, write);
	const present = await members.admit(used, write);
	const expected = [await members.agents(write), await members.tokens(write)];

	const other = await startCluster({}, 2);
	const foreigner = await other.members.admit(await other.apply({}, agentOf(9)), write);
	for (const archive of [old, await save(other.endpoints)]) {
		await endpoints.snapshot.restore(Readable.from(archive), management);
		expect([await members.agents(write), await members.tokens(write)]).toEqual(expected);
		const valid = async (token = "") => (await acl.ownToken({ ...read, token })).value !== undefined;
		expect(await valid(gone.tokens?.agent)).toBe(false);
		expect(await valid(foreigner.tokens?.agent)).toBe(false);
		expect(await valid(present.tokens?.agent)).toBe(true);
		expect(await valid(management.token)).toBe(true);
	}
	await expect(members.admit({ ...used, ...agentOf(4) }, write)).rejects.toThrow("has already been used");
});

it("forgets agents that cannot return, unless its clock seems to be wrong", async () => {
	let passedDays = 0;
	// Moving the whole clock would run the leader's timers millions of times.
	class LaterClock extends FakeClock {
		override nowMs = () => super.nowMs() + passedDays * 86_400_000;
	}

	const { members, apply, acl } = await startCluster({}, 1, new LaterClock());
	const admit = async (number: number) =>
		members.admit(await apply({}, { nodeId: id(number), node: `n${number}` }), write);
	const nodes = async () => (await members.agents(write)).map(({ node }) => node);
	const { tokens } = await admit(2);
	await admit(3);
	await members.remove("n3", write);
	passedDays = 80;
	await admit(4);

	expect(await nodes()).toEqual(["n2", "n3", "n4"]);
	passedDays = 121;
	await admit(5);
	expect(await nodes()).toEqual(["n2", "n4", "n5"]);

	passedDays = 456;
	// Nearly all certificates appear to have expired, which suggests that the clock is wrong.
	await admit(6);
	expect(await nodes()).toEqual(["n2", "n4", "n5", "n6"]);

	for (const number of [7, 8, 9]) await admit(number);
	expect(await nodes()).toEqual(["n4", "n5", "n6", "n7", "n8", "n9"]);
	expect((await acl.ownToken({ ...read, token: tokens?.agent ?? "" })).value).toBeUndefined();
});

it("refuses requests in which anything was altered, and changes nothing", async () => {
	const { members, apply, store } = await startCluster();
	const applicant = await apply({ node: "n2" });
	const before = JSON.stringify([store.enrollment.tokens(), store.enrollment.admissions()]);

	const flipped = (text: string) => {
		const bytes = Buffer.from(text, "base64");
		bytes[3] = 1 ^ (bytes[3] ?? 0);
		return bytes.toString("base64");
	};

	const altered = {
		tokenId: "00000000",
		secret: flipped(applicant.secret),
		agentToken: "invented",
		nodeId: "not-a-uuid",
		node: "n3",
		publicKey: proof(createAgentKey()).publicKey,
		signature: flipped(applicant.signature),
		binding: flipped(applicant.binding),
	};

	for (const [field, value] of Object.entries(altered))
		await expect(members.admit({ ...applicant, [field]: value }, write), field).rejects.toMatchObject({
			code: "JOIN_REFUSED",
		});
	expect(JSON.stringify([store.enrollment.tokens(), store.enrollment.admissions()])).toBe(before);
	expect((await members.admit(applicant, write)).kind).toBe("client");
});
