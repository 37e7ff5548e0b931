import { describe, expect, it } from "vitest";
import { FakeClock, FakeNetwork, fakeRandom } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import {
	bytes,
	queryService,
	read,
	registration,
	serviceContent,
	startServer,
	write,
} from "../../datacenter/testing/test-server.ts";
import type { Endpoints, UserEvent, WriteOptions } from "../../endpoints/endpoints.ts";
import { createDatacenterEndpoints } from "./datacenter-endpoints.ts";
import type { WanServer } from "./datacenter-router.ts";
import { routeToDatacenters } from "./route-datacenters.ts";
import { advanceUntilSettled, createClientEndpoints, serve } from "./testing/server-pair.ts";

const there = { ...read, datacenter: "dc2" };
const writeThere = { ...write, datacenter: "dc2" };
const set = (key: string, value = "") => ({ operation: "set", key, value: bytes(value), flags: 0n }) as const;

/** Starts a server in each of two datacenters, and a client agent in the first. */
async function startDatacenters() {
	const clock = new FakeClock();
	const network = new FakeNetwork({ clock });
	const pool: { servers: WanServer[] } = { servers: [] };
	const events: string[] = [];
	const listeners: (() => Promise<unknown>)[] = [];
	const networkOf = (host: string) =>
		Object.assign(network.host(host), { onChanged: (each: () => Promise<unknown>) => void listeners.push(each) });

	async function server(datacenter: string, host: string) {
		const datacenters = createDatacenterEndpoints({
			datacenter,
			servers: () => pool.servers,
			coordinate: () => undefined,
			networkTo: () => networkOf(host),
			clock,
			random: fakeRandom(3),
			logger: silentLogger,
		});
		const { endpoints: ownEndpoints } = await startServer({
			fakeClock: clock,
			datacenter,
			datacenters,
			sendEventElsewhere: (event: UserEvent, options: WriteOptions) =>
				datacenters.broadcastEvent(options.datacenter, { ...event, token: options.token }),
		});
		const endpoints = routeToDatacenters({
			ownEndpoints,
			datacenter,
			getEndpoints: (name) => datacenters.getEndpoints(name),
		}) as Required<Endpoints> & { readonly kv: Required<Endpoints["kv"]> };

		await serve(endpoints, {
			network: network.host(host),
			clock,
			host,
			port: 8300,
			datacenter,
			fireEvent: async (wanted, event) => {
				const { name, payload } = event;
				if (wanted === datacenter) events.push(`${datacenter} ${name} ${new TextDecoder().decode(payload)}`);
				else await datacenters.broadcastEvent(wanted, event);
			},
		});

		pool.servers.push({ node: host, datacenter, address: `${host}:8300`, isAlive: true, coordinate: undefined });
		return { endpoints, ownEndpoints, datacenters };
	}

	const first = await server("dc1", "10.1.0.1");
	const second = await server("dc2", "10.2.0.1");
	const client = createClientEndpoints({ network: network.host("10.1.0.4"), clock, servers: ["10.1.0.1:8300"] });
	const settle = <Value>(promise: Promise<Value>) =>
		advanceUntilSettled(clock, promise, { limitMs: 60_000, stepMs: 5 });
	const replaceConnections = () => Promise.all(listeners.map((each) => each()));
	return { replaceConnections, clock, network, pool, events, first, second, client, settle };
}

describe.each(["first", "client"] as const)("another datacenter, asked through the %s", (who) => {
	async function asked() {
		const all = await startDatacenters();
		return { ...all, endpoints: who === "first" ? all.first.endpoints : all.client };
	}

	it("responds as if it had been called directly, including for writes and blocking queries", async () => {
		const { endpoints, first, second, settle, clock } = await asked();
		expect(await settle(endpoints.kv.write(set("a", "1"), writeThere))).toBe(true);
		const direct = await settle(second.endpoints.kv.get("a", read));
		expect(await settle(endpoints.kv.get("a", there))).toEqual(direct);
		expect((await settle(first.endpoints.kv.get("a", read))).value).toBeUndefined();

		const waiting = endpoints.kv.get("a", { ...there, minIndex: direct.index, maxWaitMs: 60_000 });
		await clock.advanceAsync(5_000);
		await settle(second.endpoints.kv.write(set("a", "2"), write));
		expect(await settle(waiting)).toMatchObject({ index: direct.index + 1, value: { value: bytes("2") } });
	});

	it("takes every family's calls", async () => {
		const { endpoints, second, settle, events } = await asked();
		const { catalog, health, session, txn, query, coordinate, operator, status, event } = endpoints;
		const web = registration("n1", { service: serviceContent("web") });
		await settle(catalog.register(web, writeThere));
		expect((await settle(catalog.nodes(there))).value.map(({ node }) => node)).toEqual(["n1"]);
		expect((await settle(catalog.nodes(read))).value).toEqual([]);
		expect((await settle(health.service("web", there))).value).toHaveLength(1);

		const id = await settle(
			session.create(
				{ name: "", node: "n1", behavior: "", lockDelayMs: 0, ttl: "", nodeChecks: [], serviceChecks: [] },
				writeThere,
			),
		);

		expect((await settle(session.list(there))).value.map((each) => each.id)).toEqual([id]);
		expect((await settle(second.ownEndpoints.session.list(read))).value.map((each) => each.id)).toEqual([id]);
		const get = { kind: "kv", verb: "get", key: "none", value: bytes(""), flags: 0n, index: 0, session: "" } as const;
		expect((await settle(txn.run([get], there))).errors).toHaveLength(1);
		expect((await settle(query.list(there))).value).toEqual([]);
		expect((await settle(coordinate.nodes(there))).value).toEqual([]);
		expect((await settle(operator.raftConfiguration(there))).servers).toHaveLength(1);
		expect(await settle(status.leader("dc2"))).toBe("10.0.0.1:8300");
		expect(await settle(catalog.datacenters())).toEqual(["dc1", "dc2"]);

		if (who === "first") {
			const wanted = { name: "deploy", payload: bytes("x"), nodeFilter: "", serviceFilter: "", tagFilter: "" };
			await settle(event.fire(wanted, writeThere));
			expect(events).toEqual(["dc2 deploy x"]);
			expect((await settle(event.list({}, { token: "", index: 0n, maxWaitMs: 0 }))).value).toEqual([]);
		}
	});

	it("is unknown, unreachable, and there again, as gossip has it", async () => {
		const { endpoints, network, pool, first, settle } = await asked();
		const unknown = { code: "DATACENTER_UNKNOWN" };
		await expect(settle(endpoints.kv.get("a", { ...read, datacenter: "dc9" }))).rejects.toMatchObject(unknown);
		await expect(settle(endpoints.kv.write(set("a"), { ...write, datacenter: "dc9" }))).rejects.toMatchObject(unknown);
		await expect(settle(endpoints.status.leader("dc9"))).rejects.toMatchObject(unknown);
		await settle(endpoints.kv.write(set("a", "1"), writeThere));

		network.crash("10.2.0.1");
		const gone = { code: "DATACENTER_UNREACHABLE" };
		await expect(settle(endpoints.kv.get("a", there))).rejects.toMatchObject(gone);
		await expect(settle(endpoints.kv.write(set("a"), writeThere))).rejects.toMatchObject(gone);
		// The failure must not affect the server of the client's own datacenter.
		expect((await settle(endpoints.kv.get("a", read))).value).toBeUndefined();
		const all = [...pool.servers];
		pool.servers = all.map((each) => ({ ...each, isAlive: each.datacenter === "dc1" }));
		first.datacenters.serversChanged();
		await expect(settle(endpoints.kv.get("a", there))).rejects.toMatchObject(gone);
		expect(await settle(endpoints.catalog.datacenters())).toEqual(["dc1", "dc2"]);
		pool.servers = all.filter(({ datacenter }) => datacenter === "dc1");
		first.datacenters.serversChanged();
		await expect(settle(endpoints.kv.get("a", there))).rejects.toMatchObject(unknown);
		expect(await settle(endpoints.catalog.datacenters())).toEqual(["dc1"]);
	});

	it("is asked by a prepared query when nothing is here", async () => {
		const { endpoints, settle } = await asked();
		const web = registration("n1", { service: serviceContent("web") });
		await settle(endpoints.catalog.register(web, writeThere));

		const failover = { nearestN: 0, datacenters: ["dc9", "dc2"], targets: null };
		const service = queryService("web", { failover });
		const template = { type: "", regexp: "", removeEmptyTags: false } as const;
		await settle(
			endpoints.query.create({ name: "web", session: "", token: "", template, service, dnsTtl: "7s" }, write),
		);

		const execution = await settle(endpoints.query.execute("web", { agentNode: "x" }, read));
		expect(execution.value).toMatchObject({ datacenter: "dc2", failovers: 1, service: "web", dnsTtl: "7s" });
		expect(execution.value?.instances.map(({ node }) => node.node)).toEqual(["n1"]);

		// If no datacenter has an instance, the result names the last one that was queried.
		await settle(endpoints.catalog.deregister({ node: "n1" }, writeThere));
		const empty = await settle(endpoints.query.execute("web", { agentNode: "x" }, read));
		expect(empty.value).toMatchObject({ datacenter: "dc2", failovers: 1, instances: [] });
	});
});

it("an unreachable server is skipped immediately, and a blocking query on it ends when gossip declares it failed", async () => {
	const { pool, first, second, settle } = await startDatacenters();
	await settle(second.endpoints.kv.write(set("a", "1"), write));
	pool.servers = [
		...pool.servers,
		...["10.2.0.8", "10.2.0.9"].map((host) => ({
			node: host,
			datacenter: "dc2",
			address: `${host}:8300`,
			isAlive: true,
			coordinate: undefined,
		})),
	];

	for (let count = 0; count < 6; count++)
		expect((await settle(first.endpoints.kv.get("a", there))).value?.value).toEqual(bytes("1"));
	const waiting = first.endpoints.kv.get("a", { ...there, minIndex: 100, maxWaitMs: 300_000 });
	const failure = expect(settle(waiting)).rejects.toMatchObject({ code: "DATACENTER_UNREACHABLE" });
	pool.servers = pool.servers.map((each) => ({ ...each, isAlive: each.datacenter === "dc1" }));
	first.datacenters.serversChanged();
	await failure;
});

it("a blocking query continues when this server replaces its connections, because it has another certificate", async () => {
	const { replaceConnections, first, second, settle, clock } = await startDatacenters();
	await settle(second.endpoints.kv.write(set("a", "1"), write));
	const { index } = await settle(first.endpoints.kv.get("a", there));
	const waiting = first.endpoints.kv.get("a", { ...there, minIndex: index, maxWaitMs: 300_000 });
	await clock.advanceAsync(1_000);
	await settle(replaceConnections());
	await clock.advanceAsync(1_000);
	await settle(second.endpoints.kv.write(set("a", "2"), write));
	expect((await settle(waiting)).value?.value).toEqual(bytes("2"));
});
