import { expect, it } from "vitest";
import type { FakeClock } from "../../lib/env/testing/index.ts";
import {
	bytes,
	checkContent,
	read,
	registration,
	serviceContent,
	startServer,
	write,
} from "../datacenter/testing/test-server.ts";
import type { CheckContent, SessionBehavior } from "../state/index.ts";
import { encodeWithLiveRegistrations } from "./live-registrations.ts";

async function finish<Result>(work: Promise<Result>, clock: FakeClock): Promise<Result> {
	let isOver = false;
	const result = work.finally(() => {
		isOver = true;
	});
	while (!isOver) await clock.advanceAsync(1);
	return result;
}

async function setUp(compat = false) {
	const { endpoints, clock, store } = await startServer({ compat });
	const { catalog, health, kv, session, snapshot } = endpoints;

	return {
		endpoints,
		store,
		agent: (node: string, status: CheckContent["status"] = "passing", id = "") =>
			catalog.register(registration(node, { id, checks: [checkContent("serfHealth", { status })] }), write),
		add(node: string, id: string, name = "api") {
			const checks = [checkContent(`${id}-check`, { serviceId: id })];
			const service = serviceContent(name, { id });
			return catalog.register(registration(node, { skipNodeUpdate: true, service, checks }), write);
		},
		remove: (node: string, serviceId: string) => catalog.deregister({ node, serviceId }, write),
		checks: async () => (await health.state("any", read)).value.map(({ node, checkId }) => `${node} ${checkId}`),
		async lock(key: string, check: string, behavior: SessionBehavior) {
			const wanted = { name: key, node: "live", behavior, lockDelayMs: 0, ttl: "", nodeChecks: [] };
			const id = await session.create({ ...wanted, serviceChecks: [check] }, write);
			await kv.write({ operation: "lock", key, value: bytes("v"), flags: 0n, session: id }, write);
			return id;
		},
		/** Saves a snapshot, and returns the function that restores it. */
		async save() {
			const pieces: Uint8Array[] = [];
			const saving = async () => {
				for await (const piece of (await snapshot.save(read)).archive) pieces.push(piece);
			};
			await finish(saving(), clock);
			return () => finish(snapshot.restore(pieces as never, write), clock);
		},
	};
}

it.each([
	[false, "live new-check"],
	[true, "live old-check"],
])("with compat %s, a restore brings back external and failed nodes, and has %s", async (compat, expected) => {
	const { agent, add, remove, save, checks } = await setUp(compat);
	for (const node of ["live", "failed"]) await agent(node);
	for (const node of ["live", "failed", "external"]) await add(node, "old");
	const restore = await save();

	for (const node of ["live", "failed", "external"]) await remove(node, "old").then(() => add(node, "new"));
	await agent("failed", "critical");
	await restore();
	expect((await checks()).filter((each) => each.endsWith("-check"))).toEqual([
		"external old-check",
		"failed old-check",
		expected,
	]);
});

it("gives a service another index if the restore changes it, and drops the index of one without instances", async () => {
	const { agent, add, remove, save, store } = await setUp();
	await agent("live");
	await add("live", "gone", "gone");
	await add("external", "a");
	const restore = await save();

	await remove("live", "gone");
	await remove("external", "a");
	for (const node of ["live", "external"]) await add(node, "b", "later");
	await add("live", "c");
	const before = [...store.catalogSnapshot().serviceIndexes];
	await restore();

	const after = [...store.catalogSnapshot().serviceIndexes];
	expect(after.map(({ service }) => service)).toEqual(["api", "later"]);
	for (const each of before) expect(after).not.toContainEqual(each);
});

it("ends the restored sessions whose checks are gone, and keeps the others with their locks", async () => {
	const { endpoints, agent, add, remove, lock, save } = await setUp();
	await agent("live");
	for (const id of ["stays", "goes"]) await add("live", id);
	const held = await lock("held", "stays-check", "release");
	await lock("released", "goes-check", "release");
	await lock("deleted", "goes-check", "delete");
	const restore = await save();

	await remove("live", "goes");
	await restore();
	const get = async (key: string) => (await endpoints.kv.get(key, read)).value;
	expect((await endpoints.session.list(read)).value.map(({ id }) => id)).toEqual([held]);
	expect([(await get("held"))?.session, await get("deleted")]).toEqual([held, undefined]);
	expect(await get("released")).toMatchObject({ lockIndex: 1 });
	expect(await get("released")).not.toHaveProperty("session");
});

it("does not bring back the previous name of a living agent", async () => {
	const { agent, add, save, checks } = await setUp();
	const id = "6f1c1f5e-5f6e-4c7b-9d1f-1f2e3d4c5b6a";
	await agent("before", "passing", id);
	await add("before", "old");
	const restore = await save();

	await agent("after", "passing", id);
	await restore();
	expect(await checks()).toEqual(["after old-check", "after serfHealth"]);
});

it("pauses while it encodes a few large values", async () => {
	const { store } = await setUp();
	const value = { key: "k", value: new Uint8Array(500_000), flags: 0n, lockIndex: 0, createIndex: 1, modifyIndex: 1 };
	const saved = Array.from({ length: 10 }, () => ({ kind: "kv", value }) as const);

	expect([...encodeWithLiveRegistrations(() => saved, 1, store.catalogSnapshot())].length).toBeGreaterThanOrEqual(10);
});
