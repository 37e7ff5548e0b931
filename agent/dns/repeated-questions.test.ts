import { type Answer, decode, encode } from "dns-packet";
import { expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { ConsumerLog } from "../datacenter/consumers/index.ts";
import { createResponder } from "./responder.ts";
import { defaultDnsConfig } from "./testing/default-config.ts";
import { createTestCatalog } from "./testing/test-catalog.ts";

function setUp() {
	const catalog = createTestCatalog();
	catalog.node("n1", "10.0.0.1");
	catalog.service("n1", { service: "web", port: 80 });

	const clock = new FakeClock(1_700_000_000_000);
	const consumers = new ConsumerLog(clock, "n1");
	const settings = { options: defaultDnsConfig };
	const respond = createResponder({
		endpoints: catalog.endpoints,
		options: () => settings.options,
		datacenter: "dc1",
		clock,
		random: fakeRandom(1),
		logger: silentLogger,
		consumers,
	});

	const packet = encode({ id: 1, questions: [{ name: "Web.service.consul", type: "A" }] });
	const ask = async (client?: string) => decode((await respond(packet, "udp", client)) ?? Buffer.alloc(0)).answers;
	return { respond, catalog, clock, consumers, settings, ask };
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
	const { clock, consumers, ask } = setUp();
	const askAll = async () => {
		for (const client of ["10.0.0.7", "10.0.0.8", "10.0.0.7"]) await ask(client);
		return consumers.report().Clients.map(({ Address, Request, LastSeenMs }) => [Address, Request, LastSeenMs]);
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
