import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { write } from "../../datacenter/testing/test-server.ts";
import { pendingAgentNeed } from "./rotation.ts";
import { advanceWithAgents, join, startCluster, testNodeId } from "./testing/secure-cluster.ts";

const dayMs = 86_400_000;
const fail = (): never => {
	throw new Error("the record exists");
};

it("replaces the CA step by step, and keeps the old one for an agent that is unavailable", async () => {
	const { enrollment, clock, first, previous } = await startCluster();
	const present = [first, await join(enrollment, clock, { number: 2, kind: "client" })];
	const away = await join(enrollment, clock, { number: 3, kind: "client" });
	await advanceWithAgents(clock, 60_000, present);

	const begun = await enrollment.rotateAuthority(false, write);
	expect(begun).toMatchObject({ step: "trust", signerId: previous, isUrgent: false });
	expect(begun.waiting.map(({ node, need }) => [node, need])).toEqual([
		["n1", "trust"],
		["n2", "trust"],
	]);

	// The second call continues the same rotation.
	expect(await enrollment.rotateAuthority(false, write)).toEqual(begun);
	// Nothing happens while a connected agent does not trust the new CA.
	await clock.advanceAsync(20_000);
	expect((await enrollment.authority(write)).step).toBe("trust");

	await advanceWithAgents(clock, 30_000, present);
	const renewed = await enrollment.authority(write);
	expect(renewed).toMatchObject({ step: "renew", waiting: [{ node: "n3", need: "certificate", isReachable: false }] });
	expect(renewed.signerId).not.toBe(previous);
	expect(present.map((each) => each.signerId())).toEqual([renewed.signerId, renewed.signerId]);

	await advanceWithAgents(clock, 30_000, [...present, away]);
	expect(await enrollment.authority(write)).toMatchObject({ step: "none", waiting: [] });
	await advanceWithAgents(clock, 5_000, [...present, away]);
	expect(away.trusts()).toEqual([renewed.signerId]);
});

it("does not need the old CA for an agent whose certificate has expired", async () => {
	const { enrollment, clock, store, first } = await startCluster();
	await join(enrollment, clock, { number: 2, kind: "client" });
	await enrollment.rotateAuthority(false, write);
	await advanceWithAgents(clock, 20_000, [first]);
	const record = store.enrollment.get().value;
	const away = store.enrollment.admission(testNodeId(2));
	if (record === undefined || away === undefined) throw new Error("both exist");
	expect(pendingAgentNeed(record, away, undefined, away.expiresMs - 1)).toBe("certificate");
	expect(pendingAgentNeed(record, away, undefined, away.expiresMs)).toBeUndefined();
});

it("removes agents that are away, and all join tokens, after a theft", async () => {
	const { enrollment, clock, store, first } = await startCluster();
	const away = await join(enrollment, clock, { number: 2, kind: "client" });
	await enrollment.createToken({ kind: "client", ttlMs: dayMs, uses: 1, node: "" }, write);

	// This supersedes a rotation that is in progress, because the old CA signed the new one.
	await enrollment.rotateAuthority(false, write);
	await advanceWithAgents(clock, 20_000, [first]);

	const { isUrgent } = await enrollment.rotateAuthority(true, write);
	expect([isUrgent, await enrollment.tokens(write)]).toEqual([true, []]);
	await advanceWithAgents(clock, 60_000, [first]);
	expect((await enrollment.authority(write)).step).toBe("none");
	expect(first.trusts()).toHaveLength(1);

	const revoked = store.enrollment.get().value?.revoked;
	// The CA that was meant to replace the stolen one is revoked too, because the stolen one signed it.
	expect(revoked).toEqual([expect.stringMatching(/^CN=disco dc1 \d{4}-/), "CN=disco dc1"]);
	expect((await enrollment.agents(write)).map(({ node, isRemoved }) => [node, isRemoved])).toEqual([
		["n1", false],
		["n2", true],
	]);
	await expect(away.sync()).rejects.toThrow('no agent of this cluster has the name "n2"');
});

it("does not remove agents that have not reached a new leader yet", async () => {
	const observers: ((leads: boolean) => void)[] = [];
	const leadership = { isLeader: () => true, observe: (each: (leads: boolean) => void) => void observers.push(each) };
	const { enrollment, clock, first } = await startCluster({}, leadership);
	const late = await join(enrollment, clock, { number: 2, kind: "client" });
	await advanceWithAgents(clock, 60_000, [first, late]);
	await enrollment.rotateAuthority(true, write);
	for (const leads of [false, true]) for (const each of observers) each(leads);
	await advanceWithAgents(clock, 40_000, [first]);
	expect(await enrollment.authority(write)).toMatchObject({ step: "renew", waiting: [{ node: "n2" }] });
	await advanceWithAgents(clock, 30_000, [first, late]);
	expect((await enrollment.authority(write)).step).toBe("none");
	expect((await enrollment.agents(write)).filter(({ isRemoved }) => isRemoved)).toEqual([]);
});

it("never revokes the name of the signing CA", async () => {
	const { enrollment, clock, store, first } = await startCluster();
	await enrollment.rotateAuthority(false, write);
	// Rotate again without advancing the clock.
	await enrollment.rotateAuthority(true, write);
	await advanceWithAgents(clock, 60_000, [first]);
	const { signer, revoked } = store.enrollment.get().value ?? {};
	expect(revoked).toEqual(["CN=disco dc1"]);
	expect(revoked).not.toContain(new X509Certificate(signer?.certificate ?? "").subject);
});

it("lets a server sign with a new CA that became active while the server was being admitted", async () => {
	const { enrollment, clock, store, first } = await startCluster();
	await enrollment.rotateAuthority(false, write);
	const { createIndex: _, modifyIndex: index, ...content } = store.enrollment.get().value ?? fail();
	const { next, ...rotation } = content.rotation ?? fail();
	const isAdmitted = store.enrollment.admission;

	// The new server is first looked up after the leader has read which CA is signing.
	store.enrollment.admission = (id) => {
		store.enrollment.admission = isAdmitted;
		store.enrollmentChange(2_000, { kind: "set", content: { ...content, rotation, signer: next ?? fail() }, index });
		return store.enrollment.admission(id);
	};

	const second = await join(enrollment, clock, { number: 2, kind: "server" });
	expect(Object.keys(store.enrollment.get().value?.signer.sealKeys ?? {})).toEqual([testNodeId(1), testNodeId(2)]);
	await advanceWithAgents(clock, 60_000, [first, second]);
	expect((await enrollment.authority(write)).step).toBe("none");
});

it("lets a server that joined before the new CA became active sign with it", async () => {
	const { enrollment, clock, store, first } = await startCluster();
	await enrollment.rotateAuthority(false, write);
	const second = await join(enrollment, clock, { number: 2, kind: "server" });
	await advanceWithAgents(clock, 60_000, [first, second]);
	const { signer } = store.enrollment.get().value ?? {};
	expect(Object.keys(signer?.sealKeys ?? {})).toEqual([testNodeId(1), testNodeId(2)]);
	const certificate = new X509Certificate(signer?.certificate ?? "");
	expect(certificate.subject).toMatch(/^CN=disco dc1 \d{4}-/);
});

it("continues with the next leader, which first waits for the reports of the agents", async () => {
	let observers: ((leads: boolean) => void)[] = [];
	const leadership = { isLeader: () => true, observe: (each: (leads: boolean) => void) => void observers.push(each) };
	const { enrollment, clock, first } = await startCluster({}, leadership);
	await advanceWithAgents(clock, 20_000, [first]);
	await enrollment.rotateAuthority(false, write);
	for (const each of observers) each(false);
	for (const each of observers) each(true);
	observers = [];
	await clock.advanceAsync(5_000);
	expect((await enrollment.authority(write)).step).toBe("trust");
	await advanceWithAgents(clock, 40_000, [first]);
	expect((await enrollment.authority(write)).step).toBe("none");
});

it("refuses to begin while a server is older than this version", async () => {
	const { enrollment } = await startCluster({ dataFormat: () => 3 });
	await expect(enrollment.rotateAuthority(false, write)).rejects.toThrow(/needs a newer disco on all servers/);
});
