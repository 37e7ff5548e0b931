import { decode, encode, type RecordType, type SrvAnswer } from "dns-packet";
import { beforeEach, describe, expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { createLogger } from "../../lib/log/index.ts";
import type { Transport } from "./recursor.ts";
import { createResponder, type Responder } from "./responder.ts";
import type { ResponderDependencies } from "./responder-dependencies.ts";
import { defaultDnsConfig } from "./testing/default-config.ts";
import { createTestCatalog, type TestCatalog } from "./testing/test-catalog.ts";
import { createUdpSocket } from "./udp.ts";

/** Checks that an instance, node or question that cannot be answered does not affect the others. */
let catalog: TestCatalog;
let lines: string[];
let clock: FakeClock;
let respond: Responder;

function responder(deps: Partial<ResponderDependencies> = {}): Responder {
	return createResponder({
		endpoints: catalog.endpoints,
		options: () => defaultDnsConfig,
		datacenter: "dc1",
		clock,
		random: fakeRandom(1),
		logger: createLogger({ level: "info", write: (line) => lines.push(line), clock }),
		...deps,
	});
}

beforeEach(() => {
	catalog = createTestCatalog();
	lines = [];
	clock = new FakeClock();
	catalog.node("n1", "10.0.0.1");
	catalog.service("n1", { id: "good", service: "shop", port: 8080, address: "10.0.0.8" });
	respond = responder();
});

async function ask(name: string, type: RecordType, transport: Transport = "udp") {
	const reply = await respond(encode({ id: 7, type: "query", questions: [{ name, type }] }), transport);
	if (reply === undefined) throw new Error(`no reply to ${name} ${type}`);
	const { answers = [], rcode } = decode(reply) as ReturnType<typeof decode> & { rcode: string };
	const texts = answers.map((answer) =>
		answer.type === "SRV" ? String((answer as SrvAnswer).data.port) : String((answer as { data: unknown }).data),
	);
	return { rcode, texts: texts.sort() };
}

describe("an instance that no record can carry", () => {
	it.each([
		["a port above 65535", { port: 99_999 }, ["8080"]],
		["a port of one more than fits", { port: 65_536 }, ["8080"]],
		["a negative port", { port: -1 }, ["8080"]],
		["an address with a blank", { port: 1, address: "10.0.0.9 " }, ["8080"]],
		["an address with a line break", { port: 1, address: "10.0.0.9\n10.0.0.10" }, ["8080"]],
		["an address with its port", { port: 1, address: "10.0.0.9:80" }, ["8080"]],
		["a URL as address", { port: 1, address: "http://web/" }, ["8080"]],
		["an address that is no IP address", { port: 1, address: "10.0.0.300" }, ["8080"]],
		["an address with a label above 63 bytes", { port: 1, address: `${"x".repeat(64)}.test` }, ["8080"]],
		["the largest port", { port: 65_535 }, ["65535", "8080"]],
		["a weight that no record holds", { port: 1, weights: { passing: 70_000, warning: -5 } }, ["1", "8080"]],
	])("%s: the others are answered, and it is logged once", async (_what, bad, expected) => {
		catalog.service("n1", { id: "bad\nid", service: "shop", ...bad });
		// The second question uses the prepared answers.
		for (let time = 0; time < 3; time++) {
			for (const transport of ["udp", "tcp"] as const) {
				expect(await ask("shop.service.consul", "SRV", transport)).toEqual({ rcode: "NOERROR", texts: expected });
			}
		}
		expect(lines.filter((line) => line.includes("left out of DNS answers"))).toHaveLength(
			expected.length === 1 ? 1 : 0,
		);
		for (const line of lines) expect(line.trimEnd()).not.toContain("\n");
	});

	it("is no host name for clients that ask for addresses either", async () => {
		catalog.service("n1", { id: "a", service: "lone", port: 1, address: "not a host" });
		expect(await ask("lone.service.consul", "A")).toEqual({ rcode: "NOERROR", texts: [] });
		catalog.service("n1", { id: "b", service: "lone", port: 1, address: "10.0.0.7" });
		for (let time = 0; time < 3; time++) {
			expect(await ask("lone.service.consul", "A")).toEqual({ rcode: "NOERROR", texts: ["10.0.0.7"] });
		}
		expect(lines.filter((line) => line.includes("not a host"))).toHaveLength(1);
	});

	it("does not disturb the others when its node has a name that no message can carry", async () => {
		const long = "n".repeat(64);
		catalog.node(long, "10.0.0.2");
		catalog.service(long, { id: "far", service: "shop", port: 1 });
		catalog.service(long, { id: "own", service: "other", port: 1, address: "10.0.0.2" });
		expect(await ask("shop.service.consul", "SRV")).toMatchObject({ texts: ["8080"] });
		expect(await ask("2.0.0.10.in-addr.arpa", "PTR")).toMatchObject({ texts: ["other.service.dc1.consul"] });
	});
});

describe("names as people give them", () => {
	beforeEach(() => {
		catalog.service("n1", { id: "1", service: "shop.api", port: 1, tags: ["v1"] });
		catalog.service("n1", { id: "2", service: "api", port: 2, tags: ["blue"] });
		catalog.service("n1", { id: "3", service: "a.b.c.d", port: 3 });
		catalog.service("n1", { id: "4", service: "服务", port: 4 });
		catalog.service("n1", { id: "5", service: "my shop", port: 5 });
		catalog.service("n1", { id: "6", service: "Mixed", port: 6 });
		catalog.service("n1", { id: "7", service: "mixed", port: 7 });
		catalog.node("节点", "10.0.0.66");
	});

	it.each([
		["shop.api.service.consul", ["1"]],
		["SHOP.Api.service.dc1.consul", ["1"]],
		["v1.shop.api.service.consul", ["1"]],
		["v2.shop.api.service.consul", []],
		["blue.api.service.consul", ["2"]],
		["_shop.api._tcp.service.consul", ["1"]],
		["_shop.api._v1.service.consul", ["1"]],
		["_api._blue.service.consul", ["2"]],
		["a.b.c.d.service.consul", ["3"]],
		["服务.service.consul", ["4"]],
		["xn--zfr188b.service.consul", ["4"]],
		["_xn--zfr188b._tcp.service.consul", ["4"]],
		["xn--nonsense-.service.consul", []],
		["my shop.service.consul", ["5"]],
		["MIXED.service.consul", ["6", "7"]],
	])("%s", async (name, ports) => {
		expect(await ask(name, "SRV")).toEqual({ rcode: ports.length === 0 ? "NXDOMAIN" : "NOERROR", texts: ports });
	});

	describe("of ports", () => {
		beforeEach(() => {
			const ports = [
				{ name: "Http", port: 8080, isDefault: false },
				{ name: "admin", port: 9090, isDefault: true },
				{ name: "grpc.v2", port: 9191, isDefault: false },
			];
			catalog.service("n1", { id: "o1", service: "orders", port: 9090, ports, tags: ["v1"], address: "10.0.0.21" });
			catalog.service("n1", { id: "o2", service: "orders", port: 7070, address: "10.0.0.22" });
			catalog.service("n1", { id: "o3", service: "shop.cart", port: 9090, ports });
		});

		it.each([
			["orders.service.consul", "SRV", ["7070", "9090"]],
			["_orders._tcp.service.consul", "SRV", ["7070", "9090"]],
			["http.port.orders.service.consul", "SRV", ["8080"]],
			["admin.port.orders.service.dc1.consul", "SRV", ["9090"]],
			["http.port.orders.service.consul", "A", ["10.0.0.21"]],
			["v1.http.port.orders.service.consul", "SRV", ["8080"]],
			["v2.http.port.orders.service.consul", "SRV", []],
			["grpc.v2.port.orders.service.consul", "SRV", ["9191"]],
			["grpc.port.orders.service.consul", "SRV", []],
			["http.port.shop.cart.service.consul", "SRV", ["8080"]],
		] as const)("%s %s", async (name, type, texts) => {
			expect((await ask(name, type)).texts).toEqual(texts);
		});
	});

	it("find a tag's service first, while it exists", async () => {
		catalog.service("n1", { id: "8", service: "api", port: 8, tags: ["shop"] });
		expect(await ask("shop.api.service.consul", "SRV")).toMatchObject({ texts: ["8"] });
	});

	it("find nodes by punycode, too", async () => {
		expect(await ask("xn--3px729a.node.consul", "A")).toMatchObject({ texts: ["10.0.0.66"] });
	});

	it("mean what they mean in Consul with -compat", async () => {
		respond = responder({ compat: true });
		expect(await ask("shop.api.service.consul", "SRV")).toMatchObject({ rcode: "NXDOMAIN" });
		expect(await ask("xn--zfr188b.service.consul", "SRV")).toMatchObject({ rcode: "NXDOMAIN" });
	});

	it("cost a bounded number of lookups, however many dots a question has", async () => {
		const before = catalog.lookups.length;
		expect(await ask(`${"a.".repeat(100)}service.consul`, "A")).toMatchObject({ rcode: "NXDOMAIN" });
		expect(catalog.lookups.length - before).toBeLessThan(10);
	});
});

describe("a node with an address of each family", () => {
	beforeEach(() => {
		const taggedAddresses = { lan: "10.0.0.5", lan_ipv4: "10.0.0.5", lan_ipv6: "2001:db8::5" };
		catalog.node("both", "10.0.0.5", { taggedAddresses });
		catalog.node("six", "2001:db8::6", { taggedAddresses: { lan: "2001:db8::6", lan_ipv6: "2001:db8::6" } });
		catalog.service("both", { id: "1", service: "dual", port: 1 });
		catalog.service("six", { id: "2", service: "dual", port: 2 });
	});

	it.each([
		["both.node.consul", "A", ["10.0.0.5"]],
		["both.node.consul", "AAAA", ["2001:db8::5"]],
		["six.node.consul", "A", []],
		["six.node.consul", "AAAA", ["2001:db8::6"]],
		["dual.service.consul", "A", ["10.0.0.5"]],
		["dual.service.consul", "AAAA", ["2001:db8::5", "2001:db8::6"]],
	] as const)("%s %s", async (name, type, texts) => {
		// The second question uses the prepared answers.
		for (let time = 0; time < 2; time++) expect((await ask(name, type)).texts).toEqual(texts);
	});
});

describe("an error in one answer", () => {
	it("is SERVFAIL for that question alone, and logged with a rate limit", async () => {
		const { health } = catalog.endpoints;
		const broken = {
			...catalog.endpoints,
			health: {
				...health,
				service: (name: string, read: Parameters<typeof health.service>[1]) =>
					name === "broken"
						? // Instances without any field make the encoder throw.
							Promise.resolve({ value: [{}], index: 1, knownLeader: true, lastContactMs: 0 } as never)
						: health.service(name, read),
			},
		};

		respond = responder({ endpoints: broken });
		for (let time = 0; time < 50; time++) {
			const [bad, good] = await Promise.all([
				ask("broken.service.consul", "A", "tcp"),
				ask("shop.service.consul", "A"),
			]);
			expect([bad.rcode, good.texts]).toEqual(["SERVFAIL", ["10.0.0.8"]]);
		}

		expect(lines).toHaveLength(1);
		clock.advance(10_000);
		await ask("broken.service.consul", "A");
		expect(lines[1]).toContain("unlogged=49");
	});

	it("is not reported for a packet that cannot be answered", () => {
		const socket = createUdpSocket("127.0.0.1", () => Buffer.alloc(12));
		const from = { address: "127.0.0.1", family: "IPv4" as const, port: 0, size: 1 };
		expect(() => socket.emit("message", Buffer.alloc(12), from)).not.toThrow();
		socket.close();
	});

	it("is no reason to fail when no server can be reached", async () => {
		catalog.failWith(new DiscoError("NO_LEADER", "no leader"));
		expect(await ask("shop.service.consul", "SRV")).toMatchObject({ rcode: "SERVFAIL" });
	});
});
