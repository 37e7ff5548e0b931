import { expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { maintenanceTag, staleAddressesTag } from "../gossip/pool/node-entry.ts";
import type { AgentMemberRecord } from "../local/index.ts";
import { createServerEndpoints } from "../runtime/server-endpoints.ts";
import { memoryEngine } from "../runtime/state-engine.ts";
import { createCatalogMembers } from "./catalog-members.ts";

const read = { datacenter: "", token: "", consistency: "stale", minIndex: 0, maxWaitMs: 0 } as const;
const write = { datacenter: "", token: "" };

function agent(name: string, change: Partial<AgentMemberRecord> = {}): AgentMemberRecord {
	const tags = { role: "node", dc: "dc1", id: `id-${name}`, build: "1.14.4:disco" };
	return { name, address: "10.0.0.7", port: 8301, tags, status: "alive", ...change };
}

async function setUp(alive: readonly string[] = []) {
	const { store, log } = memoryEngine();
	await log.start();
	const endpoints = createServerEndpoints({
		store,
		log,
		clock: new FakeClock(),
		random: fakeRandom(1),
		datacenter: "dc1",
		leaderAddress: () => "",
		peerAddresses: () => [],
	});
	const members = createCatalogMembers({
		endpoints,
		datacenter: "dc1",
		selfName: "s1",
		isRetainedServer: (node) => node === "voter",
		listRemovedAgents: () => ["lost", "running", "reused"].map((node) => ({ node, nodeId: `id-${node}` })),
		isAlive: (id) => alive.includes(id),
		clock: new FakeClock(),
	});
	const statusOf = async (name: string) =>
		(await endpoints.health.node(name, read)).value.find(({ checkId }) => checkId === "serfHealth")?.status;
	const firstIndex = log.state().lastIndex;
	const lastIndex = () => log.state().lastIndex - firstIndex;

	return { endpoints, members, statusOf, lastIndex };
}

it("an agent is passing, critical when it fails, passing when it is back, and gone when it leaves", async () => {
	const { endpoints, members, statusOf, lastIndex } = await setUp();
	await members.reconcile(agent("a", { status: "failed" }));
	expect(lastIndex()).toBe(0);

	await members.reconcile(agent("a"));
	expect(await statusOf("a")).toBe("passing");
	const { value } = await endpoints.catalog.node("a", read);
	expect(value).toMatchObject({ node: { id: "id-a", address: "10.0.0.7" }, services: [] });

	const before = lastIndex();
	await members.reconcile(agent("a"));
	expect(lastIndex()).toBe(before);

	await members.reconcile(agent("a", { status: "failed" }));
	expect(await statusOf("a")).toBe("critical");
	await members.reconcile(agent("a"));
	expect(await statusOf("a")).toBe("passing");

	await members.reconcile(agent("a", { status: "left" }));
	expect((await endpoints.catalog.node("a", read)).value).toBeUndefined();
});

it("a failed agent stays critical until it has corrected the addresses of its containers", async () => {
	const { members, statusOf } = await setUp();
	const behind = agent("a", { tags: { ...agent("a").tags, [staleAddressesTag]: "1" } });
	for (const member of [agent("a"), agent("a", { status: "failed" }), behind]) await members.reconcile(member);
	expect(await statusOf("a")).toBe("critical");
	await members.reconcile(agent("a"));
	expect(await statusOf("a")).toBe("passing");
});

it.each(["failed", "left"] as const)(
	"a node in maintenance that has %s is not passing when it returns",
	async (status) => {
		const { endpoints, members } = await setUp();
		const tagged = agent("a", { tags: { ...agent("a").tags, [maintenanceTag]: "1" } });
		const checks = async () =>
			(await endpoints.health.node("a", read)).value.map((each) => `${each.checkId} ${each.status}`);
		for (const member of [agent("a"), agent("a", { status }), tagged]) await members.reconcile(member);
		expect(await checks()).toEqual(["_node_maintenance critical", "serfHealth passing"]);

		// The agent ends the maintenance before gossip has removed its tag.
		await endpoints.catalog.deregister({ node: "a", checkId: "_node_maintenance" }, write);
		await members.reconcile({ ...tagged, address: "10.0.0.8" });
		expect(await checks()).toEqual(["serfHealth passing"]);
	},
);

it("what an agent wrote of its node stays; an address that has changed is taken over", async () => {
	const { endpoints, members } = await setUp();
	const node = { node: "a", id: "id-a", address: "10.0.0.7", datacenter: "dc1" };
	const own = { taggedAddresses: { lan: "10.0.0.7" }, meta: { rack: "4" } };
	await endpoints.catalog.register({ ...node, ...own, skipNodeUpdate: false, checks: [] }, write);
	await members.reconcile(agent("a"));
	expect((await endpoints.catalog.node("a", read)).value?.node).toMatchObject(own);
	await members.reconcile(agent("a", { address: "10.0.0.8" }));
	expect((await endpoints.catalog.node("a", read)).value?.node).toMatchObject({ address: "10.0.0.8", meta: own.meta });
});

it("an agent whose data directory was deleted keeps its name with a new ID", async () => {
	const { endpoints, members, statusOf, lastIndex } = await setUp();
	await members.reconcile(agent("a"));
	const again = agent("a", { tags: { ...agent("a").tags, id: "new" } });
	await members.reconcile(again);
	expect((await endpoints.catalog.node("a", read)).value?.node.id).toBe("new");
	expect(await statusOf("a")).toBe("passing");
	const before = lastIndex();
	await members.reconcile(again);
	expect(lastIndex()).toBe(before);
});

it("an agent does not take the name of another living one", async () => {
	const { endpoints, members } = await setUp(["id-a"]);
	await members.reconcile(agent("a"));
	const other = agent("A", { address: "10.0.0.8", tags: { ...agent("a").tags, id: "other" } });
	await expect(members.reconcile(other)).rejects.toMatchObject({ code: "NODE_NAME_TAKEN" });
	expect((await endpoints.catalog.node("a", read)).value?.node.id).toBe("id-a");
});

it("a server is an instance of the service consul", async () => {
	const { endpoints, members } = await setUp();
	const tags = { ...agent("s2").tags, role: "consul", port: "8300" };
	await members.reconcile(agent("s2", { tags }));
	const { value } = await endpoints.catalog.service("consul", read);
	expect(value).toMatchObject([{ node: { node: "s2" }, service: { port: 8300, meta: { version: "1.14.4" } } }]);
});

it("others in the pool have no place in the catalog; nodes that gossip kept go with it, others stay", async () => {
	const { endpoints, members, lastIndex } = await setUp();
	await members.reconcile(agent("serf", { tags: {} }));
	await members.reconcile(agent("far", { tags: { ...agent("far").tags, dc: "dc2" } }));
	await members.reconcile(agent("s1", { status: "left" }));
	expect(lastIndex()).toBe(0);

	await members.reconcile(agent("a"));
	const outside = {
		node: "printer",
		id: "",
		address: "10.1.1.1",
		datacenter: "dc1",
		taggedAddresses: null,
		meta: null,
	};

	await endpoints.catalog.register({ ...outside, skipNodeUpdate: false, checks: [] }, write);
	await members.removeNonMembers([agent("A")]);
	expect((await endpoints.catalog.nodes(read)).value.map(({ node }) => node)).toEqual(["a", "printer"]);

	await members.removeNonMembers([]);
	expect((await endpoints.catalog.nodes(read)).value.map(({ node }) => node)).toEqual(["printer"]);
});

it("keeps the node of a voter that gossip has forgotten, and marks it as failed", async () => {
	const { members, statusOf } = await setUp();
	await members.reconcile(agent("voter"));
	await members.removeNonMembers([]);
	expect(await statusOf("voter")).toBe("critical");
});

it("removes only those nodes without a wait whose agents cannot return", async () => {
	const { endpoints, members } = await setUp();
	for (const name of ["lost", "running", "late"]) await members.reconcile(agent(name));
	await members.reconcile(agent("reused", { tags: agent("successor").tags }));

	await members.removeExpelled([agent("running")]);
	expect((await endpoints.catalog.nodes(read)).value.map(({ node }) => node)).toEqual(["late", "reused", "running"]);
});
