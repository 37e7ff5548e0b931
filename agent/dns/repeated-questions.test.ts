import { type Answer, decode, encode } from "dns-packet";
import { expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { ToolLog } from "../datacenter/tools/index.ts";
import { createResponder } from "./responder.ts";
import { defaultDnsConfig } from "./testing/default-config.ts";
import { createTestCatalog } from "./testing/test-catalog.ts";

function setUp() {
	const catalog = createTestCatalog();
	catalog.node("n1", "10.0.0.1");
	catalog.service("n1", { service: "web", port: 80 });

	const clock = new FakeClock(1_700_000_000_000);
	const toolLog = new ToolLog(clock, "n1");
	const settings = { options: defaultDnsConfig };
	const respond = createResponder({
		endpoints: catalog.endpoints,
		options: () => settings.options,
		datacenter: "dc1",
		clock,
		random: fakeRandom(1),
		logger: silentLogger,
		toolLog,
	});

	const packet = encode({ id: 1, questions: [{ name: "Web.service.consul", type: "A" }] });
	const ask = async (client?: string) => decode((await respond(packet, "udp", client)) ?? Buffer.alloc(0)).answers;
	return { respond, catalog, clock, toolLog, settings, ask };
}

it("reflects changes to the catalog and the options immediately", async () => {
	const { catalog, settings, ask } = setUp();
	for (const _ of [1, 2]) expect(await ask()).toMatchObject([{ data: "10.0.0.1", ttl: 0 }]);

	catalog.node("n1", "10.0.0.2");
	expect(await ask()).toMatchObject([{ data: "10.0.0.2" }]);

	settings.options = { ...defaultDnsConfig, serviceTtlMs: { web: 9_000 } };
	expect(await ask()).toMatchObject([{ ttl: 9 }]);

	catalog.removeNode("n1");
	expect(await ask()).toEqual([]);
});

it("records each client at most once in 10 s", async () => {
	const { clock, toolLog, ask } = setUp();
	const askAll = async () => {
		for (const client of ["10.0.0.7", "10.0.0.8", "10.0.0.7"]) await ask(client);
		return toolLog.report().Clients.map(({ Address, Request, LastSeenMs }) => [Address, Request, LastSeenMs]);
	};
	const seenAt = (atMs: number) => ["10.0.0.7", "10.0.0.8"].map((client) => [client, "web.service.consul", atMs]);

	const firstMs = clock.nowMs();
	expect(await askAll()).toEqual(seenAt(firstMs));
	await clock.advanceAsync(5_000);
	expect(await askAll()).toEqual(seenAt(firstMs));
	await clock.advanceAsync(5_000);
	expect(await askAll()).toEqual(seenAt(firstMs + 10_000));
});

it.each([
	["A", undefined, 3],
	["A", 1232, 74],
	["SRV", undefined, 3],
	["SRV", 1232, 21],
] as const)(
	"fills and truncates the answer for a large service: %s with EDNS size %s",
	async (type, udpPayloadSize, count) => {
		const { respond, catalog, settings } = setUp();
		settings.options = { ...defaultDnsConfig, enableTruncate: true };
		const edns = { type: "OPT", name: ".", udpPayloadSize } as Answer;
		const ask = async (service: string) => {
			const questions = [{ name: `${service}.service.consul`, type }];
			const packet = encode({ id: 1, questions, additionals: udpPayloadSize === undefined ? [] : [edns] });
			const { answers = [], flag_tc } = decode((await respond(packet, "udp")) ?? Buffer.alloc(0));
			return [new Set(answers.map((answer) => JSON.stringify(answer))).size, flag_tc];
		};

		// All but 100 instances of `dup` have the same record, so its first instances cannot fill the answer.
		for (let number = 100; number < 1100; number++) {
			catalog.node(`n${(number % 900) + 100}`, `10.1.${(number % 900) >> 8}.${(number % 900) & 255}`);
			catalog.service(`n${(number % 900) + 100}`, { id: `big-${number}`, service: "big", port: 80 });
			catalog.service(`n${Math.min(number, 200) + 100}`, { id: `dup-${number}`, service: "dup", port: 80 });
		}
		expect([await ask("big"), await ask("dup")]).toEqual([1, 2].map(() => [count, true]));
	},
);

/** Returns a responder whose lookups return the same objects until they are replaced, as a server's do. */
async function setUpLargeService(count: number) {
	const catalog = createTestCatalog();
	for (let number = 0; number < count; number++) {
		catalog.node(`n${1000 + number}`, `10.1.${number >> 8}.${number & 255}`);
		catalog.service(`n${1000 + number}`, { service: "web", port: 80 });
	}
	const read = { datacenter: "", token: "", consistency: "stale", minIndex: 0, maxWaitMs: 0 } as const;
	const result = await catalog.endpoints.health.service("web", read);

	const state = { options: defaultDnsConfig, instances: result.value, draws: 0 };
	const random = fakeRandom(1);
	const next = () => {
		state.draws++;
		return random.next();
	};
	const service = async () => ({ ...result, value: state.instances });
	const respond = createResponder({
		endpoints: { ...catalog.endpoints, health: { ...catalog.endpoints.health, service } },
		options: () => state.options,
		datacenter: "dc1",
		clock: new FakeClock(0),
		random: { ...random, next },
		logger: silentLogger,
	});

	const ask = async (udpPayloadSize: number, name = "web.service.consul") => {
		const additionals = [{ type: "OPT", name: ".", udpPayloadSize } as Answer];
		const reply = await respond(encode({ id: 1, questions: [{ name, type: "SRV" }], additionals }), "udp");
		const message = decode(reply ?? Buffer.alloc(0));
		const answers = (message.answers ?? []).filter((answer) => answer.type === "SRV");
		const addresses = (message.additionals ?? []).filter((record) => record.type !== "OPT");
		return { answers, targets: answers.map(({ data }) => data.target), owners: addresses.map(({ name }) => name) };
	};
	return { state, ask };
}

it.each([
	[8192, 142],
	[65_535, 640],
])("draws little more than it sends, with an address for each SRV answer, at EDNS size %i", async (size, count) => {
	const { state, ask } = await setUpLargeService(2000);
	const first = await ask(size);
	expect(first.targets).toHaveLength(count);
	expect(first.owners).toEqual(first.targets);
	expect(state.draws).toBeLessThan(1.5 * count);
	expect((await ask(size)).targets).not.toEqual(first.targets);
});

it("reuses an instance's SRV records only for the same instance and settings", async () => {
	const { state, ask } = await setUpLargeService(10);
	expect((await ask(4096)).answers).toHaveLength(10);

	// This is what a token with fewer permissions gets.
	state.instances = state.instances.slice(0, 1);
	expect((await ask(4096)).targets).toEqual(["n1000.node.dc1.consul"]);
	expect((await ask(4096, "_web._tcp.consul")).answers).toMatchObject([{ name: "_web._tcp.consul" }]);

	state.instances = state.instances.map((each) => ({ ...each, node: { ...each.node, meta: { a: "b" } } }));
	expect((await ask(4096)).owners).toHaveLength(2);
	state.options = { ...state.options, additionalNodeMetaTxt: false };
	expect((await ask(4096)).owners).toHaveLength(1);
	expect((await ask(4096, "web.service.CONSUL")).targets).toEqual(["n1000.node.dc1.CONSUL"]);
});
