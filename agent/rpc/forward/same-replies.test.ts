import fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
	bytes,
	checkContent,
	queryService,
	read,
	registration,
	serviceContent,
	write,
} from "../../datacenter/testing/test-server.ts";
import type { Endpoints } from "../../endpoints/endpoints.ts";
import type { KvChange } from "../../endpoints/kv-types.ts";
import type { CheckContent, InstanceRecord, Registration, TxnOperation, TxnResult } from "../../state/index.ts";
import { startPair } from "./testing/server-pair.ts";

// A client must return the same results as its server. These tests compare every method of `Endpoints` over random
// states, including errors.

const name = fc.constantFrom("a", "B", "web-1", "ünï", "x y");
const texts = fc.option(fc.array(fc.constantFrom("v1", "V2", ""), { maxLength: 3 }), { nil: null });
const map = fc.option(fc.dictionary(fc.constantFrom("k", "K2", "__proto__", "1"), fc.string({ maxLength: 5 })), {
	nil: null,
});
const definition = fc.oneof(
	fc.constant({}),
	fc.constant({ Interval: "10s", HTTP: "http://a", Header: { A: ["b", "c"] }, TLSSkipVerify: true }),
	fc.constant({ Interval: "1s", TCP: "a:1", TCPUseTLS: true, SessionName: "s" }),
	fc.constant({ Timeout: "1m0.5s", TCP: "a:1", TTL: 5_000_000_000, ScriptArgs: ["x", ""], OutputMaxSize: 9 }),
);
const status = fc.constantFrom("passing", "warning", "critical", "odd") as fc.Arbitrary<CheckContent["status"]>;

const proxy = {
	DestinationServiceName: "web",
	LocalServicePort: 80,
	Config: { a: { b: [1, "ü", null, false, 0.5] }, c: 0 },
	Upstreams: [{ DestinationName: "db", LocalBindPort: 1, Config: { d: "" }, MeshGateway: { Mode: "local" } }],
	Expose: { Paths: [{ Path: "/x", ListenerPort: 9 }] },
};
const sidecar = { Port: 1, Meta: { a: "" }, Checks: [{ TCP: "a:1", Interval: "1s" }] };

/** Most registrations do not have these fields. */
const rareFields = fc.record(
	{
		ports: fc.constant([
			{ name: "http", port: 80, isDefault: false },
			{ name: "grpc", port: 81, isDefault: true },
		]),
		socketPath: fc.constant("/run/a.sock"),
		locality: fc.constantFrom({ region: "r", zone: "z" }, { region: "r", zone: "" }),
		proxy: fc.constant(proxy),
		connect: fc.constantFrom({ Native: true }, { SidecarService: {} }, { SidecarService: sidecar }),
	},
	{ requiredKeys: [] },
);

const service = fc
	.record({
		id: name,
		service: name,
		kind: fc.constantFrom("", "connect-proxy"),
		tags: texts,
		address: fc.constantFrom("", "10.1.0.1", "::1"),
		taggedAddresses: fc.option(
			fc.dictionary(name, fc.record({ address: name, port: fc.nat(65_535) }), { maxKeys: 2 }),
			{ nil: null },
		),
		meta: map,
		port: fc.nat(65_535),
		weights: fc.record({ passing: fc.integer({ min: 1, max: 65_535 }), warning: fc.nat(65_535) }),
		enableTagOverride: fc.boolean(),
		rare: rareFields,
	})
	.map(({ rare, ...fields }) => ({ ...fields, ...rare, port: rare.ports === undefined ? fields.port : 81 }));
const registered: fc.Arbitrary<Registration> = fc
	.record({
		node: fc.constantFrom("n1", "n2", "N3"),
		address: fc.constantFrom("10.0.0.1", "10.1.0.1", "fd00::1"),
		taggedAddresses: map,
		meta: map,
		locality: fc.constantFrom({}, { locality: { region: "r", zone: "z" } }),
		service: fc.option(service, { nil: undefined }),
		check: fc.option(
			fc.record({
				checkId: name,
				name,
				status,
				output: fc.string(),
				notes: fc.string(),
				definition,
				serviceTags: texts,
			}),
			{ nil: undefined },
		),
		ofService: fc.boolean(),
	})
	.map(({ node, address, taggedAddresses, meta, locality, service: given, check, ofService }) => {
		const bound = ofService && given !== undefined ? { serviceId: given.id, serviceName: given.service } : {};
		return registration(node, {
			address,
			taggedAddresses,
			meta,
			...locality,
			...(given === undefined ? {} : { service: serviceContent(given.service, given) }),
			checks:
				check === undefined ? [] : [checkContent(check.checkId, { ...check, ...bound, type: "http", interval: "10s" })],
		});
	});

const key = fc.constantFrom("a", "a/b", "a/b/c", "ü/x", "z");
const value = fc.uint8Array({ maxLength: 40 });
const flags = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });

const keyChange: fc.Arbitrary<KvChange> = fc.oneof(
	fc.record({
		kind: fc.constant("copy" as const),
		from: key,
		to: fc.constantFrom("a/", "copy/"),
		isPrefix: fc.boolean(),
		isMove: fc.boolean(),
		overwrites: fc.boolean(),
	}),
	fc.record({
		kind: fc.constant("import" as const),
		entries: fc.array(fc.record({ key, value, flags }), { maxLength: 3 }),
		overwrites: fc.boolean(),
	}),
	fc.record({
		kind: fc.constant("delete" as const),
		names: fc.array(fc.constantFrom("a", "a/", "z"), { maxLength: 2 }),
	}),
	fc.record({ kind: fc.constant("undo" as const), index: fc.nat(12) }),
);

/** One change, made through the endpoints of the server or of the client. */
const change = fc.oneof(
	registered.map((each) => (to: Both) => to.catalog.register(each, write)),
	fc.constantFrom("n1", "nope").map((node) => (to: Both) => to.catalog.deregister({ node, serviceId: "a" }, write)),
	fc.tuple(key, value, flags).map(
		([at, content, set]) =>
			(to: Both) =>
				to.kv.write({ operation: "set", key: at, value: content, flags: set }, write),
	),
	fc.tuple(key, value, fc.nat(20)).map(
		([at, content, index]) =>
			(to: Both) =>
				to.kv.write({ operation: "cas", key: at, value: content, flags: 0n, index }, write),
	),
	key.map((at) => (to: Both) => to.kv.write({ operation: "delete", key: at }, write)),
	fc.constant((to: Both) => to.kv.keepHistory([{ prefix: "", revisionsMax: 3 }], write)),
	fc.tuple(keyChange, fc.boolean()).map(([given, isDryRun]) => (to: Both) => {
		const origin = { author: { name: "anna", isVerified: false }, note: "why" };
		return to.kv.change(given, { ...write, ...origin, isDryRun });
	}),
	fc
		.tuple(key, value, flags, fc.constantFrom("set", "cas", "delete-cas", "odd"))
		.map(([at, content, set, verb]) => async (to: Both) => {
			const first = { kind: "kv", verb, key: at, value: content, flags: set, index: 0, session: "" } as const;
			const second = {
				kind: "node",
				verb: "delete",
				node: { ...registration("n2"), createIndex: 0 },
				index: 0,
			} as const;
			const { results, errors, readOnly } = await to.txn.run([first, second], { ...read, consistency: "stale" });
			return { results: results.map(stripResult), errors, readOnly };
		}),
	key.map((at) => (to: Both) => to.kv.write({ operation: "delete-tree", prefix: at }, write)),
	fc
		.record({
			node: fc.constantFrom("n1", "nope"),
			ttl: fc.constantFrom("", "30s", "1s"),
			behavior: fc.constantFrom("", "delete", "odd"),
		})
		.map(
			(wanted) => (to: Both) =>
				to.session.create(
					{ ...wanted, name: "s", lockDelayMs: 1_500.5, nodeChecks: [], serviceChecks: [], oldChecks: ["a"] },
					write,
				),
		),
	fc
		.record({
			name: fc.constantFrom("", "q", "tmpl"),
			service: name,
			tags: texts,
			nodeMeta: map,
			dnsTtl: fc.constantFrom("", "10s", "odd"),
		})
		.map(
			({ name: named, service: wanted, tags, nodeMeta, dnsTtl }) =>
				(to: Both) =>
					to.query.create(
						{
							name: named,
							session: "",
							token: "",
							template: { type: "", regexp: "", removeEmptyTags: false },
							service: queryService(wanted, {
								tags,
								nodeMeta,
								failover: { nearestN: 0, datacenters: null, targets: [{ datacenter: "dc2", peer: "" }] },
							}),
							dnsTtl,
						},
						write,
					),
		),
	fc
		.tuple(
			fc.constantFrom("n1", "n2"),
			fc.array(fc.double({ noNaN: true, min: -1, max: 1 }), { minLength: 7, maxLength: 8 }),
		)
		.map(
			([node, vec]) =>
				(to: Both) =>
					to.coordinate.update(
						{ node, segment: "", coordinate: { vec, error: 1.5, adjustment: -0.5, height: 0 } },
						write,
					),
		),
);

type Both = Required<Endpoints> & { readonly kv: Required<Endpoints["kv"]> };

/** Strips the instances' checks and their nodes' indexes and locality, because these are not sent (`endpoints.ts`). */
function stripInstances(instances: readonly InstanceRecord[]) {
	return instances.map(({ node: { locality: _, ...node }, service: each }) => ({
		node: { ...node, createIndex: 0, modifyIndex: 0 },
		// The API and RPC do not distinguish nil from empty metadata.
		service: { ...each, meta: each.meta ?? {} },
	}));
}

/** Strips a service's node and the value of a key that was not read, because these are not sent either. */
function stripResult(result: TxnResult) {
	if (result.kind === "kv" && !result.withValue) return { ...result, record: { ...result.record, value: bytes("") } };
	return result.kind === "service" ? { ...result, record: { ...result.record, node: "" } } : result;
}

/** Strips the creation times, because Consul's message has no such field. Only the list of locks includes them. */
function stripSessions(reply: Awaited<ReturnType<Both["session"]["list"]>>) {
	return { ...reply, value: reply.value.map(({ createdMs: _, ...session }) => session) };
}

const operations: readonly TxnOperation[] = [
	{ kind: "kv", verb: "get", key: "a", value: bytes(""), flags: 0n, index: 0, session: "" },
	{ kind: "kv", verb: "get-tree", key: "", value: bytes(""), flags: 0n, index: 0, session: "" },
	{
		kind: "node",
		verb: "get",
		node: { id: "", node: "n1", address: "", datacenter: "", taggedAddresses: null, meta: null },
		index: 0,
	},
	{ kind: "service", verb: "get", node: "n1", service: serviceContent("a"), index: 0 },
	{ kind: "check", verb: "get", node: "n1", check: checkContent("a"), index: 0 },
	{ kind: "kv", verb: "odd", key: "a", value: bytes(""), flags: 0n, index: 0, session: "" },
];

const allKeys = { prefix: "", search: "", inValues: false, after: "", limit: 10 };

/** All requests, by name. */
const requests: Readonly<Record<string, (to: Both) => Promise<unknown>>> = {
	datacenters: (to) => to.catalog.datacenters(),
	leader: (to) => to.status.leader(),
	peers: (to) => to.status.peers(),
	nodes: (to) => to.catalog.nodes(read),
	"nodes by meta": (to) => to.catalog.nodes({ ...read, nodeMeta: { k: "" } }),
	services: (to) => to.catalog.services(read),
	"services by meta": (to) => to.catalog.services({ ...read, nodeMeta: { k: "" } }),
	"service instances": async (to) => {
		const reply = await to.catalog.service("a", read);
		return { ...reply, value: stripInstances(reply.value) };
	},
	"tagged instances": async (to) => {
		const reply = await to.catalog.service("web-1", { ...read, tags: ["v1", "v2"], consistency: "stale" });
		return { ...reply, value: stripInstances(reply.value) };
	},
	node: (to) => to.catalog.node("n1", { ...read, consistency: "consistent" }),
	"unknown node": (to) => to.catalog.node("nope", read),
	"health of a node": (to) => to.health.node("N1", read),
	"health of a service": (to) => to.health.service("a", read),
	"passing instances": (to) => to.health.service("a", { ...read, passing: true, tags: ["v1"] }),
	"checks of a service": (to) => to.health.checks("a", read),
	"all checks": (to) => to.health.state("any", read),
	"critical checks": (to) => to.health.state("critical", { ...read, nodeMeta: { k: "" } }),
	"by address": async (to) => {
		const reply = await to.health.byAddress?.("10.1.0.1", read);
		return { ...reply, value: stripInstances(reply?.value ?? []) };
	},
	"changes of services": (to) => to.internal.serviceChanges(0, read),
	"summaries of services": (to) => to.internal.serviceSummaries(read),
	"summaries of nodes": (to) => to.internal.nodeSummaries(read),
	overview: (to) => to.internal.catalogOverview(read),
	key: (to) => to.kv.get("a", read),
	"keys below": (to) => to.kv.list("a", read),
	names: (to) => to.kv.keys("", "/", read),
	history: async (to) => {
		const reply = await to.kv.history("a", read);
		// Only the state's own pruning reads `replacedAt`, so it is not sent.
		return { ...reply, value: reply.value.map(({ replacedAt: _, ...revision }) => revision) };
	},
	"keys with a history": (to) => to.kv.historyKeys("", read),
	"a page of keys": (to) => to.kv.page({ ...allKeys, limit: 1 }, read),
	"found keys": (to) => to.kv.page({ ...allKeys, search: "a", inValues: true }, read),
	sessions: async (to) => stripSessions(await to.session.list(read)),
	"a node's sessions": async (to) => stripSessions(await to.session.node("n1", read)),
	"unknown session": (to) => to.session.get("nope", read),
	"renewed unknown": (to) => to.session.renew("nope", write),
	queries: (to) => to.query.list(read),
	"bad query id": (to) => to.query.get("nope", read),
	explained: (to) => to.query.explain("q", read),
	coordinates: (to) => to.coordinate.nodes(read),
	"a node's coordinates": (to) => to.coordinate.node("n1", read),
	near: async (to) => to.coordinate.sortNear("n1", ["n2", "x", "n1"], (each) => each, ""),
	raft: (to) => to.operator.raftConfiguration(read),
	"autopilot health": (to) => to.operator.autopilotHealth(read),
	usage: (to) => to.operator.usage(read),
	autopilot: async (to) => (await to.operator.autopilotConfiguration(read)).value,
	"other datacenter": (to) => to.kv.get("a", { ...read, datacenter: "dc2" }),
	...Object.fromEntries(
		operations.map((operation, at) => [
			`transaction ${at}`,
			async (to: Both) => {
				const reply = await to.txn.run([operation], { ...read, consistency: "default" });
				return { ...reply, results: reply.results.map(stripResult) };
			},
		]),
	),
};

async function outcomeOf(asked: Promise<unknown>): Promise<unknown> {
	try {
		return normalize(await asked);
	} catch (error) {
		const { code, message } = error as { code?: string; message: string };
		return { code, message };
	}
}

/** Returns the replies to all requests. */
async function sendAllRequests(to: Both): Promise<Record<string, unknown>> {
	const replies = Object.entries(requests).map(async ([asked, ask]) => [asked, await outcomeOf(ask(to))] as const);
	return Object.fromEntries(await Promise.all(replies));
}

/** Normalizes a reply so that equal bytes compare as equal, whatever type holds them. */
function normalize(reply: unknown): unknown {
	if (reply instanceof Uint8Array) return Buffer.from(reply).toString("hex");
	if (reply instanceof Map) return normalize([...reply].sort());
	if (Array.isArray(reply)) return reply.map(normalize);
	if (typeof reply !== "object" || reply === null) return reply;
	return Object.entries(reply)
		.map(([field, each]) => [field, normalize(each)])
		.sort();
}

describe("a client's endpoints", () => {
	it("return the same results as the server's", async () => {
		await fc.assert(
			fc.asyncProperty(fc.array(fc.tuple(change, fc.boolean()), { maxLength: 12 }), async (changes) => {
				const { endpoints, client, during, clock } = await startPair();
				for (const [act, remote] of changes) {
					await during(outcomeOf(act(remote ? client : endpoints)));
					// Later replies contain only what has changed since this one.
					await during(Promise.all([client.internal.serviceSummaries(read), client.internal.nodeSummaries(read)]));
				}
				await clock.advanceAsync(1_100);
				// The first request writes the defaults.
				await during(endpoints.operator.autopilotConfiguration(read));
				const here = await during(sendAllRequests(endpoints));
				expect(await during(sendAllRequests(client))).toEqual(here);
			}),
			{ numRuns: process.env["DISCO_EXPLORE"] === undefined ? 25 : 500 },
		);
	});

	it("list the locks with their times as the server's do", async () => {
		const { endpoints, client, during, clock } = await startPair();
		await during(endpoints.catalog.register(registration("n1"), write));
		await clock.advanceAsync(5_000);
		const wanted = { name: "s", node: "n1", ttl: "30s", behavior: "delete", lockDelayMs: 1_500 };
		const session = await during(
			client.session.create({ ...wanted, nodeChecks: [], serviceChecks: [], oldChecks: [] }, write),
		);
		await during(client.kv.write({ operation: "lock", key: "ü/x", value: bytes(""), flags: 0n, session }, write));
		const { value: here } = await during(endpoints.session.locks(read));
		expect(here).toMatchObject([{ ...wanted, id: session, keys: ["ü/x"] }]);
		expect(here[0]?.createdMs).toBeGreaterThan(0);
		expect(here[0]?.expiresMs).toBeGreaterThan(0);
		expect((await during(client.session.locks(read))).value).toEqual(here);
	});

	it("change the state as the server's do", async () => {
		await fc.assert(
			fc.asyncProperty(fc.array(change, { maxLength: 10 }), async (changes) => {
				const [direct, over] = [await startPair(), await startPair()];
				for (const act of changes) {
					const here = await direct.during(outcomeOf(act(direct.endpoints)));
					const there = await over.during(outcomeOf(act(over.client)));
					expect(there).toEqual(here);
				}
				await direct.clock.advanceAsync(1_100);
				await over.clock.advanceAsync(1_100);
				const here = await direct.during(sendAllRequests(direct.endpoints));
				expect(await over.during(sendAllRequests(over.endpoints))).toEqual(here);
			}),
			{ numRuns: process.env["DISCO_EXPLORE"] === undefined ? 15 : 300 },
		);
	});
});
